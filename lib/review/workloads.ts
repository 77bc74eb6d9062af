/** What a preview does to the workloads in members, and whether it is an upgrade to a new member image. */
import type { Graph } from "../cluster/rollout/graph.ts";
import { groupLabel, workloadLabel } from "../naming/labels.ts";
import { containerType, imageType, serfImageType } from "../naming/resourceTypes.ts";
import { isEarlierImage, upgradeNote } from "../serf/image.ts";
import { getsWorkloadVolumes, mountsIn, unusedDataNote } from "./data.ts";
import {
  actionOf,
  dockerNameOf,
  hasRole,
  isHidden,
  labelsOf,
  type PreviewStep,
  previousLabelsOf,
  typeOf,
} from "./preview.ts";

export function upgradeNotes(steps: readonly PreviewStep[]): string[] {
  const hadEarlierImage = steps.some(
    (step) => typeOf(step) === serfImageType && isEarlierImage(step.oldState?.outputs),
  );
  const replacesImage = steps.some(
    (step) => hasRole(step, imageType, serfImageType) && actionOf(step) === "replace",
  );
  return hadEarlierImage && replacesImage ? [upgradeNote] : [];
}

/**
 * A warning for each group whose running workloads are all down at the same time, and a note for any other group in
 * which some are replaced or removed.
 *
 * @param rollout the members that change in each step.
 * @param graph as the program has planned it. Default: it has not.
 * @param emptied the groups that get an empty volume in place of a deleted one. Default: none.
 */
export function workloadSummary(
  steps: readonly PreviewStep[],
  rollout: readonly (readonly { readonly name: string }[])[],
  graph?: Graph,
  emptied: readonly string[] = [],
) {
  const running = steps
    .filter((step) => typeOf(step) === containerType && actionOf(step))
    .filter((step) => previousLabelsOf(step).has(workloadLabel));
  const byGroup = Map.groupBy(running, (step) => previousLabelsOf(step).get(groupLabel)!);
  const [warnings, notes] = [[] as string[], [] as string[]];
  for (const [group, members] of byGroup) {
    const replaced = members.filter((step) => actionOf(step) === "replace");
    const removed = members.filter((step) => actionOf(step) === "delete");
    const { isSerial = false } = graph?.groups.find(({ name }) => name === group) ?? {};
    // The rollout also knows of data that moves into volumes which a preview does not show.
    const mayGetVolumes = ({ newState }: PreviewStep) =>
      isSerial && isHidden(newState?.inputs?.["volumes"]);
    const hasVolumes = members.some(
      (step) =>
        mountsIn(step.oldState).length > 0 || getsWorkloadVolumes(step) || mayGetVolumes(step),
    );
    const kept = emptied.includes(group) ? "volumes that still exist" : "its volumes";
    const loss = `loses its files there${hasVolumes ? `, except those in ${kept}` : ""}`;
    if (removed.length > 0)
      notes.push(
        removed.length < members.length
          ? `The workload of ${group} shrinks from ${members.length} members to ${members.length - removed.length} if all else succeeds. Each that leaves ${loss}.`
          : `The workload of ${group} is removed with its members if all else succeeds, and ${loss}.`,
        ...unusedDataNote(group, removed, steps),
      );
    if (replaced.length === 0) continue;
    const names = replaced.map(dockerNameOf);
    const isOneStep = rollout.some((step) =>
      names.every((name) => step.some((other) => other.name === name)),
    );
    const isAllDown = replaced.length === members.length && isOneStep;
    const ports = replaced.flatMap(
      ({ oldState }) => (oldState?.inputs?.["ports"] ?? []) as { external: number }[],
    );
    const closed = [...new Set(ports.map(({ external }) => external))].join(", ");
    const staysWorkload = replaced.some((step) => labelsOf(step).has(workloadLabel));
    const restarts = `The workload of ${group} ${staysWorkload ? "restarts" : "stops"} in ${replaced.length} of ${members.length} members, and ${loss}.`;
    if (isAllDown && staysWorkload)
      warnings.push(
        `${restarts} It is down meanwhile${closed && `, with the host's port ${closed}`}.`,
      );
    else notes.push(restarts);
  }
  return { warnings, notes };
}
