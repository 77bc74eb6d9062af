/** Preflight check that the kernel's neighbour table is large enough for a stack. */
import type { Engine } from "../../docker/engine.ts";
import { isEngineOnThisHost } from "../../docker/engineInfo.ts";
import { listContainers } from "../../docker/inventory.ts";
import { assignment, byUsage, setAdvice } from "../../output/advice.ts";
import type { Labels } from "../../naming/labels.ts";
import { agentsOnHost } from "../../settings/groups.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import {
  claimantOf,
  defaultLimits,
  demandOf,
  raiseLimitsFor,
  sysctlPrefix,
  thresholdNames,
  type Thresholds,
  totalDemand,
  requiredEntries,
} from "./demand.ts";
import { canSetLimits, readLedger, readLimits } from "./limits.ts";

/**
 * @returns preflight errors in the format of `findSingleEngineErrors`, warnings, and the generation of the stack's
 *   claim. The generation is undefined if there is no claim, or if the table is too small.
 */
export async function checkNeighbourTable(
  engine: Engine,
  settings: ClusterSettings,
  labels: Labels,
) {
  const { groups, tuneKernel } = settings;
  const agents = agentsOnHost(groups);
  const neededEntries = requiredEntries(agents);
  const limits = (await isEngineOnThisHost(engine)) ? await readLimits() : undefined;
  if (limits === undefined) {
    return {
      errors: tuneKernel ? [cannotTuneError()] : [],
      warnings: neededEntries > defaultLimits.gc_thresh3 ? [tableSizeWarning(agents)] : [],
      generation: undefined,
    };
  }
  const claimant = claimantOf(labels);
  const [ledger, containers] = await Promise.all([readLedger(), listContainers(engine, {})]);
  const otherEntries = totalDemand(ledger?.claims ?? {}, demandOf(containers), claimant);
  const canSet = await canSetLimits();
  const isEnough = neededEntries + otherEntries <= limits.gc_thresh3;
  const isRefused = !isEnough && !(tuneKernel && canSet);
  // A user who is not allowed to record a claim does not need one.
  const claimGeneration = ledger?.claims[claimant]?.generation ?? (canSet ? undefined : "none");
  return {
    errors: isRefused ? [tableTooSmallError(agents, otherEntries, limits, tuneKernel)] : [],
    warnings: [],
    generation: isEnough ? claimGeneration : undefined,
  };
}

const cannotTuneError = () =>
  "tuneKernel is true, but the kernel's neighbour table cannot be changed from here, for example in a container; " +
  setAdvice("tuneKernel", false);

/** The preflight error for a table that is too small for the host's stacks, with the commands that enlarge it. */
export function tableTooSmallError(
  agents: number,
  otherEntries: number,
  currentLimits: Thresholds,
  tuneKernel: boolean,
): string {
  const neededEntries = requiredEntries(agents);
  const othersNote =
    otherEntries > 0 ? `, in addition to the ${otherEntries} of its other stacks` : "";
  const advice = tuneKernel
    ? "tuneKernel is true, but only root can enlarge it. Run this as root, or enlarge the table yourself:"
    : `${byUsage("Run", "Set")} ${assignment("tuneKernel", true)}, which enlarges it until the stack is destroyed, or ` +
      "enlarge it yourself:";
  const command = sysctlCommand(raiseLimitsFor(neededEntries + otherEntries, currentLimits));
  return (
    `the kernel's neighbour table holds ${currentLimits.gc_thresh3} entries, but the ${agents} agents on this host ` +
    `need ${neededEntries}${othersNote}; without them packets are dropped, and members flap. ${advice}\n` +
    `      ${command}\n` +
    "    or, to keep the setting after a reboot:\n" +
    `      ${command} | sudo tee /etc/sysctl.d/60-serf-neighbours.conf`
  );
}

/** The warning if the host's kernel cannot be inspected from here, so that only the defaults are known. */
export function tableSizeWarning(agents: number): string {
  const neededEntries = requiredEntries(agents);
  return (
    `The ${agents} agents on the engine's host need ${neededEntries} entries in its kernel's neighbour table, which holds ` +
    `${defaultLimits.gc_thresh3} by default. This machine cannot see whether it was enlarged; if members flap, run there:\n` +
    `  ${sysctlCommand(raiseLimitsFor(neededEntries, defaultLimits))}`
  );
}

/** The output of `sysctl -w` has the format of the files in /etc/sysctl.d. */
function sysctlCommand(limits: Thresholds): string {
  return `sudo sysctl -w ${thresholdNames.map((name) => `${sysctlPrefix}${name}=${limits[name]}`).join(" ")}`;
}
