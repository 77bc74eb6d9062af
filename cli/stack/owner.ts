/** Who owns a stack's objects, and which of its volumes outlive it. */
import { isDataVolume } from "../../lib/cluster/observe/leftovers.ts";
import { readRecordedState, recordedOwner } from "../../lib/cluster/state/recorded.ts";
import { projectName } from "../../lib/pulumi/projectFiles.ts";
import { isInOtherProgram } from "../../lib/pulumi/usage.ts";
import type { Owner } from "../../lib/naming/labels.ts";
import { namePart, namesFromLabels, project, volumesOn } from "../../lib/naming/names.ts";
import { volumeType } from "../../lib/naming/resourceTypes.ts";
import { privateVolumeOf } from "../../lib/naming/volumes.ts";
import type { ConfiguredStack } from "./state.ts";

/** The project whose clusters the commands work on, as the label `serf.project` has it. */
export function currentProject(): string {
  return isInOtherProgram() ? namePart(projectName()) : project;
}

/** The owner of a state's objects, under the name that the stack had when it was brought up. */
export function ownerOf({ stack, resources }: ConfiguredStack): Owner {
  return recordedOwner({ project: currentProject(), stack }, readRecordedState(resources));
}

/**
 * Returns a predicate for the volumes that outlive a stack: those of apps and workloads, and with `retainData` all volumes except those
 * that every `up` recreates. The state counts too, because the configuration may be in another clone.
 *
 * @param removesData whether the user asked to remove the former; `retainData` overrides this.
 */
export function keptVolumes(
  target: ConfiguredStack,
  removesData = false,
): (volume: string) => boolean {
  const { settings, resources } = target;
  const { labels } = ownerOf(target);
  const holdsData = (volume: string) => isDataVolume(labels, volume);
  const retainsData =
    settings.retainData ||
    resources.some(
      ({ type, retainOnDelete, id = "" }) =>
        type === volumeType && retainOnDelete && !holdsData(id),
    );
  const { volumes, ownership: ownershipRecord } = namesFromLabels(labels);
  const engines = [undefined, ...settings.engines.map(({ name }) => name)];
  const recreated = [
    ownershipRecord,
    ...engines.map((engine) => volumesOn(volumes, engine).config),
    ...engines.map((engine) => privateVolumeOf(volumesOn(volumes, engine))),
  ];
  return (volume) =>
    retainsData ? !recreated.includes(volume) : holdsData(volume) && !removesData;
}
