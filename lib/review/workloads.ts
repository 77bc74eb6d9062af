/** What a preview does to the workloads in members, and whether it is an upgrade to a new member image. */
import { groupLabel, labelsIn, workloadLabel } from "../naming/labels.ts";
import { containerType, imageType, serfImageType } from "../naming/resourceTypes.ts";
import { isEarlierImage, upgradeNote } from "../serf/image.ts";
import { actionOf, partsOf, type PreviewStep } from "./preview.ts";

export function upgradeNotes(steps: readonly PreviewStep[]): string[] {
  const hadEarlierImage = steps.some(
    ({ urn, oldState }) => partsOf(urn).type === serfImageType && isEarlierImage(oldState?.outputs),
  );
  const replacesImage = steps.some(
    (step) => step.urn.includes(`${serfImageType}$${imageType}::`) && actionOf(step) === "replace",
  );
  return hadEarlierImage && replacesImage ? [upgradeNote] : [];
}

/**
 * A warning for each group whose running workloads are all down at the same time, and a note for any other group in
 * which some stop.
 *
 * @param maxUnavailable how many members a change may take down at once; undefined: all.
 */
export function workloadSummary(steps: readonly PreviewStep[], maxUnavailable: number | undefined) {
  const labelsOf = ({ oldState }: PreviewStep) => labelsIn(oldState?.inputs?.["labels"]);
  const running = steps.filter(
    (step) =>
      partsOf(step.urn).type === containerType &&
      actionOf(step) &&
      labelsOf(step).has(workloadLabel),
  );
  const [warnings, notes] = [[] as string[], [] as string[]];
  for (const [group, members] of Map.groupBy(running, (step) => labelsOf(step).get(groupLabel)!)) {
    const replaced = members.filter((step) => actionOf(step) === "replace");
    if (replaced.length === 0) continue;
    const isAllDown =
      replaced.length === members.length && replaced.length <= (maxUnavailable ?? Infinity);
    const ports = replaced.flatMap(
      ({ oldState }) => (oldState?.inputs?.["ports"] ?? []) as { external: number }[],
    );
    const closed = [...new Set(ports.map(({ external }) => external))].join(", ");
    const restarts = `The workload of ${group} restarts in ${replaced.length} of ${members.length} members, and loses its files there.`;
    if (isAllDown)
      warnings.push(
        `${restarts} It is down meanwhile${closed && `, with the host's port ${closed}`}.`,
      );
    else notes.push(restarts);
  }
  return { warnings, notes };
}
