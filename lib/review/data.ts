/** What a preview does to the data of apps and workloads. */
import { dataMountsIn } from "../cluster/data/groupVolumes.ts";
import type { Mount } from "../docker/mounts.ts";
import {
  appRole,
  engineLabel,
  jobRole,
  labelsIn,
  roleLabel,
  workloadLabel,
} from "../naming/labels.ts";
import { containerType } from "../naming/resourceTypes.ts";
import { groupOf, inputsOf, isHidden, type PreviewStep, typeOf } from "./preview.ts";

/** The volumes with the data of an app's or a workload's container. */
export function mountsIn(state: PreviewStep["oldState"]): Mount[] {
  return dataMountsIn(state?.inputs ?? {});
}

/** The volumes that a step's container is going to have. Before its image is known, those that it has are the best guess. */
function nextMounts(step: PreviewStep): Mount[] {
  return dataMountsIn(inputsOf(step));
}

/** Whether a step's container is going to be a member whose workload has volumes. */
export function getsWorkloadVolumes(step: PreviewStep): boolean {
  const labels = labelsIn(step.newState?.inputs?.["labels"]);
  return labels.has(workloadLabel) && nextMounts(step).length > 0;
}

/**
 * Names the volumes of a group's removed containers, unless a workload takes them over.
 *
 * @param steps all steps of the preview.
 */
export function unusedDataNote(
  group: string,
  removed: readonly PreviewStep[],
  steps: readonly PreviewStep[],
): string[] {
  const inUse = steps
    .filter(getsWorkloadVolumes)
    .flatMap((step) => nextMounts(step).map(({ name }) => name));
  const names = removed
    .flatMap(({ oldState }) => mountsIn(oldState).map(({ name }) => name))
    .filter((name) => !isHidden(name) && !inUse.includes(name));
  if (names.length === 0) return [];
  return [`The data of ${group} stays on the engine, in ${[...new Set(names)].sort().join(", ")}.`];
}

/** Warns of folders whose data stays behind in another volume or on another Docker engine. */
export function abandonedDataWarnings(step: PreviewStep): string[] {
  const { op, oldState } = step;
  if (typeOf(step) !== containerType || op !== "replace") return [];
  const before = labelsIn(oldState?.inputs?.["labels"]);
  const labels = labelsIn(inputsOf(step)["labels"]);
  const isWorkload = before.has(workloadLabel) && labels.has(workloadLabel);
  if (!isWorkload && ![appRole, jobRole].includes(labels.get(roleLabel) ?? "")) return [];
  const previousEngine = before.get(engineLabel);
  const isMoved =
    previousEngine !== undefined &&
    !isHidden(previousEngine) &&
    previousEngine !== labels.get(engineLabel);
  const mounts = nextMounts(step);
  return mountsIn(oldState).flatMap(({ path, name }) => {
    const next = mounts.find((mount) => mount.path === path)?.name;
    if ([next, name, path].some(isHidden) || (next === undefined && !isWorkload)) return [];
    const isKept = next === undefined ? mounts.some((mount) => mount.name === name) : next === name;
    if (isKept && !isMoved) return [];
    const where = isMoved ? `on the engine ${previousEngine}` : `in the volume ${name}`;
    const subject = `The ${isWorkload ? "workload" : "app"} of ${groupOf(step, labels)}`;
    return [`${subject} starts without its data in ${path}, which stays ${where}.`];
  });
}
