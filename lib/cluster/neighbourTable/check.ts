/** Compares the entries that a stack needs with the limits of the kernel's neighbour table, before anything is created. */
import { isEngineHere } from "../../docker/engineInfo.ts";
import { listContainers } from "../../docker/inventory.ts";
import { assignment, byUsage, setAdvice } from "../../host/advice.ts";
import type { Labels } from "../../naming/labels.ts";
import { agentsOnHost } from "../../settings/groups.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import {
  claimantOf,
  defaultLimits,
  demandOf,
  raisedFor,
  sysctlPrefix,
  thresholdNames,
  type Thresholds,
  totalDemand,
  wantedEntries,
} from "./demand.ts";
import { canSetLimits, readLedger, readLimits } from "./limits.ts";

/**
 * @returns faults in the form of {@link findSingleEngineErrors}, warnings, and the generation of the stack's claim; that is undefined
 *   if there is none, or the table is too small for it.
 */
export async function checkNeighbourTable(settings: ClusterSettings, labels: Labels) {
  const { groups, tuneKernel } = settings;
  const agents = agentsOnHost(groups);
  const own = wantedEntries(agents);
  const limits = (await isEngineHere()) ? await readLimits() : undefined;
  if (limits === undefined) {
    return {
      errors: tuneKernel ? [unreachable()] : [],
      warnings: own > defaultLimits.gc_thresh3 ? [maybeTooSmall(agents)] : [],
      generation: undefined,
    };
  }
  const claimant = claimantOf(labels);
  const [ledger, containers] = await Promise.all([readLedger(), listContainers({})]);
  const others = totalDemand(ledger?.claims ?? {}, demandOf(containers), claimant);
  const canSet = await canSetLimits();
  const isEnough = own + others <= limits.gc_thresh3;
  const isRefused = !isEnough && !(tuneKernel && canSet);
  // A user who is not allowed to record a claim does not need one.
  const claimed = ledger?.claims[claimant]?.generation ?? (canSet ? undefined : "none");
  return {
    errors: isRefused ? [tooSmall(agents, others, limits, tuneKernel)] : [],
    warnings: [],
    generation: isEnough ? claimed : undefined,
  };
}

const unreachable = () =>
  "tuneKernel is true, but the kernel's neighbour table cannot be changed from here, for example in a container; " +
  setAdvice("tuneKernel", false);

/** The fault that refuses a stack if the others on the host need so many entries, with the commands that enlarge the table. */
export function tooSmall(
  agents: number,
  others: number,
  present: Thresholds,
  tuneKernel: boolean,
): string {
  const own = wantedEntries(agents);
  const more = others > 0 ? `, in addition to the ${others} of its other stacks` : "";
  const way = tuneKernel
    ? "tuneKernel is true, but only root can enlarge it. Run this as root, or enlarge the table yourself:"
    : `${byUsage("Run", "Set")} ${assignment("tuneKernel", true)}, which enlarges it until the stack is destroyed, or ` +
      "enlarge it yourself:";
  const command = sysctlCommand(raisedFor(own + others, present));
  return (
    `the kernel's neighbour table holds ${present.gc_thresh3} entries, but the ${agents} agents on this host ` +
    `need ${own}${more}; without them packets are dropped, and members flap. ${way}\n` +
    `      ${command}\n` +
    "    or, to keep the setting after a reboot:\n" +
    `      ${command} | sudo tee /etc/sysctl.d/60-serf-neighbours.conf`
  );
}

/** The warning if the host's kernel cannot be inspected from here, so that only the defaults are known. */
export function maybeTooSmall(agents: number): string {
  const own = wantedEntries(agents);
  return (
    `The ${agents} agents on the engine's host need ${own} entries in its kernel's neighbour table, which holds ` +
    `${defaultLimits.gc_thresh3} by default. This machine cannot see whether it was enlarged; if members flap, run there:\n` +
    `  ${sysctlCommand(raisedFor(own, defaultLimits))}`
  );
}

/** The output of `sysctl -w` has the format of the files in /etc/sysctl.d. */
function sysctlCommand(limits: Thresholds): string {
  return `sudo sysctl -w ${thresholdNames.map((name) => `${sysctlPrefix}${name}=${limits[name]}`).join(" ")}`;
}
