/** Reads what exists on the Docker engines, and changes nothing. */
import * as pulumi from "@pulumi/pulumi";
import { containerArgs } from "../../lib/cluster/containers/args.ts";
import { describeContainer } from "../../lib/cluster/containers/description.ts";
import { asRecorded } from "../../lib/cluster/containers/edits.ts";
import { findUnexpectedMembers } from "../../lib/cluster/membership/compare.ts";
import { hostView } from "../../lib/cluster/membership/views.ts";
import {
  describeDifferences,
  findDifferences,
  withoutDiff,
} from "../../lib/cluster/observe/differences.ts";
import { recreationReasons } from "../../lib/cluster/observe/generations.ts";
import { observeCluster } from "../../lib/cluster/observe/observe.ts";
import {
  describeEdits,
  driftedFiles,
  type ObservedCluster,
} from "../../lib/cluster/observe/observedCluster.ts";
import { adviceOnUnanswered } from "../../lib/cluster/observe/unanswered.ts";
import {
  containersOf,
  declaredGroups,
  memberPlanner,
  specOf,
} from "../../lib/cluster/plan/agents.ts";
import { offlineEngine, offlineVariable } from "../../lib/cluster/preflight/offline.ts";
import type { DesiredStack } from "../../lib/cluster/desiredStack.ts";
import { EngineError } from "../../lib/docker/api.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { engineInfo } from "../../lib/docker/engineInfo.ts";
import {
  type FoundContainer,
  type Inventory,
  runningAgentContainers,
} from "../../lib/docker/found.ts";
import { refuseUnsupported } from "../../lib/docker/unsupported.ts";
import { onOneLine } from "../../lib/output/printable.ts";
import { specLabel } from "../../lib/naming/labels.ts";
import { recordFact } from "../../lib/review/facts.ts";
import { defaultGroup } from "../../lib/settings/groups.ts";
import { busyboxImageIn } from "../../lib/migrations/busyboxMembers.ts";
import { isRefreshOrDestroy } from "../runtime/runMode.ts";

/** @param advice a sentence appended to the error if the Docker engine is unreachable, which fails an `up`. */
export async function isEngineReachable(engine: Engine, advice?: string): Promise<boolean> {
  const isPreview = pulumi.runtime.isDryRun();
  if (isPreview && (process.env[offlineVariable] || engine.address.host === offlineEngine))
    return false;
  try {
    await engineInfo(engine);
    await refuseUnsupported(engine);
    return true;
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    const { source = "The Docker engine's default", address } = engine;
    const host = engine.source === undefined ? "the local socket" : address.host;
    const reason =
      advice === undefined ? error.message : `${error.message.replace(/\.?$/, ".")} ${advice}`;
    const message = `${source} is ${host}, but no Docker engine answers there: ${reason}`;
    if (!isPreview) throw new pulumi.RunError(message);
    await pulumi.log.warn(
      `${message}\nThe configuration is compared with the state alone; this preview does not show drift on the ` +
        "engine.",
    );
    return false;
  }
}

/** Asks the running members how they see each other, and logs which of them have drifted. */
export async function observeContainers(
  stack: DesiredStack,
  inventory: Inventory,
): Promise<ObservedCluster> {
  const { settings, names, agents, recorded } = stack;
  const wanted = containersOf(agents);
  // `index.ts` may declare more joiners than the settings do.
  let plan: ReturnType<typeof memberPlanner> | undefined;
  const unplanned = ({ name, address = "", engine }: FoundContainer) => {
    plan ??= memberPlanner(stack);
    return plan({ id: name, name, address, group: defaultGroup, engine: engine.name }).container;
  };
  const outputsById = new Map(recorded.resources.map(({ outputs }) => [outputs["id"], outputs]));
  const observing = observeCluster(inventory, {
    written: recorded.declared,
    host: hostView(names, settings.rpcPort),
    guests: settings.guests,
    declared: agents.expected,
    // A container with another spec is replaced anyway.
    expectedFor: (found) => {
      const { id, name, labels } = found;
      const container = wanted.get(name) ?? unplanned(found);
      if (specOf(container) !== labels[specLabel]) return undefined;
      return asRecorded(containerArgs(name, describeContainer(container), {}), outputsById.get(id));
    },
  });
  const [observed, reported] = await Promise.all([observing, askMembers(stack, inventory)]);
  // Their agents cannot be asked, which does not mean that they are down. All are replaced anyway.
  if (busyboxImageIn(recorded.resources)) return { ...observed, drifted: new Map() };
  const { drifted = [], host, unanswered } = observed;
  if (unanswered && !isRefreshOrDestroy()) {
    throw new pulumi.RunError(
      `No agent answers, so the members' state is unknown, and none was changed. ${adviceOnUnanswered(unanswered)}`,
    );
  }
  const hostDrift = host === undefined ? [] : [[host.name, host.drift] as const];
  for (const [name, edits] of [...drifted, ...hostDrift]) {
    if (edits.length === 0) continue;
    const reasons = recreationReasons(edits);
    if (reasons.length > 0) {
      recordFact(recorded, { kind: "recreated", member: name, reasons });
      void pulumi.log.info(`${name} will be recreated: ${describeEdits(reasons)}`);
    } else {
      const note = `${name} gets its process limit back, and keeps running.`;
      recordFact(recorded, { kind: "note", note });
      void pulumi.log.info(note);
    }
  }
  if (pulumi.runtime.isDryRun()) warnOfUnlistedMembers(observed, [names.host, ...wanted.keys()]);
  const files = driftedFiles(recorded.declared, observed.files);
  if (files.length > 0) recordFact(recorded, { kind: "driftedFiles", names: files });
  announceDifferences(recorded, reported.differences);
  return { ...observed, ...reported };
}

async function askMembers(
  { agents, recorded }: DesiredStack,
  { containers }: Inventory,
): Promise<Pick<ObservedCluster, "differences" | "asDeclared">> {
  const { storage, hasEarlierImage } = recorded.declared;
  // The upgrade replaces all members.
  if (hasEarlierImage || isRefreshOrDestroy()) return {};
  const groups = declaredGroups(agents);
  const found = await findDifferences(containers, groups);
  const isAsDeclared = (name: string) => found.every(({ member }) => member !== name);
  return {
    differences: withoutDiff(found, groups, storage?.groupConfigs),
    asDeclared: runningAgentContainers(containers)
      .map(({ name }) => name)
      .filter(isAsDeclared),
  };
}

export function announceDifferences(
  recorded: DesiredStack["recorded"],
  differences: ObservedCluster["differences"] = [],
): void {
  for (const difference of differences) recordFact(recorded, { kind: "difference", ...difference });
  for (const line of describeDifferences(differences)) void pulumi.log.info(line);
}

/** An `up` reports these members itself, when it deals with them. */
function warnOfUnlistedMembers(
  { members = [], inventory }: ObservedCluster,
  declared: readonly string[],
): void {
  const own = [...inventory.containers, ...declared.map((name) => ({ name }))];
  const unlisted = findUnexpectedMembers(members, own).filter(({ status }) => status === "alive");
  if (unlisted.length === 0) return;
  void pulumi.log.warn(
    `${unlisted.map(({ name }) => onOneLine(name)).join(", ")}: not part of this stack, and not listed in guests. \`up\` ` +
      "disconnects such a member's container from the network, or else fails. To keep it, add its name to the setting guests.",
  );
}
