/**
 * The data volumes that the last `up` gave to containers. A refresh drops a deleted container and its volumes from the
 * state, but not the component that declared them, nor the command that prepared them.
 */
import type { Inventory } from "../../docker/found.ts";
import { isAnonymous } from "../../docker/mounts.ts";
import type { Role } from "../../naming/identity.ts";
import {
  engineLabel,
  imageFolderLabel,
  labelsIn,
  pathLabel,
  stackLabel,
} from "../../naming/labels.ts";
import {
  appType,
  containerType,
  resourceRecordType,
  volumeType,
} from "../../naming/resourceTypes.ts";
import type { PreparationRecord } from "../containers/volumes.ts";
import { commandInputs } from "../state/commands.ts";
import { select, type StateResource } from "../state/resources.ts";
import type { Entries } from "./detachedVolumes.ts";
import { dataMountsIn, isInstance, type KnownVolume } from "./groupVolumes.ts";

export interface UsedVolume {
  readonly name: string;
  /** Default: unknown. */
  readonly path?: string | undefined;
  /** Whether no setting names it. Default: false. */
  readonly isOfImage?: boolean;
  /** Default: the stack has only one. */
  readonly engineName?: string | undefined;
}

/** @param prefixes the name prefixes of the instances' volumes. */
export function preparationRecord(
  engineName: string | undefined,
  prefixes: readonly string[],
  detached: Entries["detached"],
): PreparationRecord {
  const keys = Object.keys(detached).filter((key) => /@deleted(-\d+)?$/.test(key));
  const spentEntries = prefixes.flatMap((prefix) => keys.map((key) => `${prefix}-${key}`)).sort();
  return { ...(engineName && { engineName }), ...(keys.length > 0 && { spentEntries }) };
}

export function usedVolumes(resources: readonly StateResource[]): UsedVolume[] {
  const outputsOf = (type: string, role?: Role) =>
    select(resources, { type, role }).map(({ outputs }) => outputs);
  // A volume that a targeted `up` has skipped has no name there.
  const declared = outputsOf(appType, appType)
    .flatMap(({ volumes = [] }) => volumes as unknown[])
    .filter((name) => typeof name === "string");
  const prepared = commandInputs(resources, "preparation").flatMap(
    ({ data = [], volumes = [], engineName }) =>
      [...data, ...volumes]
        .filter((volume) => typeof volume !== "string")
        .map(({ name, labels }) => ({
          name,
          path: labels[pathLabel] ?? labels[imageFolderLabel],
          isOfImage: imageFolderLabel in labels,
          engineName,
        })),
  );
  const recorded = new Set(outputsOf(volumeType).map(({ name }) => name));
  const mounted = outputsOf(containerType).flatMap((container) => {
    const labels = Object.fromEntries(labelsIn(container["labels"]));
    const engineName = labels[engineLabel];
    const mounts = isInstance({ labels }) ? dataMountsIn(container) : [];
    return mounts.map((mount) => ({ ...mount, isOfImage: !recorded.has(mount.name), engineName }));
  });
  // A later source knows more about the same volume.
  const volumes = [...declared.map((name) => ({ name })), ...prepared, ...mounted];
  const byName = new Map(volumes.map((volume) => [volume.name, volume]));
  return [...byName.values()].filter(({ name }) => !isAnonymous(name));
}

/** What the state remembers of volumes beyond their resources. An `up` writes it at its start. */
export interface VolumeRecord {
  /** Those of the members that a lower `count` has removed, also if they have been deleted since. */
  readonly surplus: readonly UsedVolume[];
  /** As those of a {@link PreparationRecord}, for these volumes. */
  readonly spentEntries: readonly string[];
  /** The members that have started on empty volumes, and must not exit until an `up` has succeeded with them. Default: none. */
  readonly firstStarts?: readonly string[];
  /** The names of the volumes that the user has created, and that therefore have no labels. */
  readonly unlabelled: readonly string[];
}

/** Undefined if an earlier version has written the state. */
export function volumeRecordIn(resources: readonly StateResource[]): VolumeRecord | undefined {
  const [record] = select(resources, { type: resourceRecordType });
  return record?.outputs["volumes"] as VolumeRecord | undefined;
}

/** The {@link usedVolumes} that somebody has removed. */
export function deletedVolumes(
  resources: readonly StateResource[],
  inventory: Inventory,
): UsedVolume[] {
  return missingAmong(usedVolumes(resources), resources, inventory);
}

/** The {@link usedVolumes}, and those that a higher `count` would use again. */
export function neededVolumes(resources: readonly StateResource[]): UsedVolume[] {
  const all = [...(volumeRecordIn(resources)?.surplus ?? []), ...usedVolumes(resources)];
  return [...new Map(all.map((volume) => [volume.name, volume])).values()];
}

/** The {@link neededVolumes} that somebody has removed. */
export function lostVolumes(
  resources: readonly StateResource[],
  inventory: Inventory,
): UsedVolume[] {
  return missingAmong(neededVolumes(resources), resources, inventory);
}

/** A copy on an engine that the group has left does not count, nor the empty volume that any `docker run -v` creates. */
function missingAmong(
  volumes: readonly UsedVolume[],
  resources: readonly StateResource[],
  inventory: Inventory,
): UsedVolume[] {
  const record = volumeRecordIn(resources);
  const mounted = inventory.containers.flatMap(({ volumes = {} }) => Object.values(volumes));
  const isRecreated = ({ name, labels }: KnownVolume) =>
    record !== undefined &&
    !(stackLabel in labels) &&
    !record.unlabelled.includes(name) &&
    !mounted.includes(name);
  const stored = storedVolumes(inventory).filter((volume) => !isRecreated(volume));
  return volumes.filter(({ name, engineName }) => {
    const copies = stored.filter((copy) => copy.name === name).map(({ engine }) => engine?.name);
    const exists = copies.some((engine) => !engine || !engineName || engine === engineName);
    return !exists && !inventory.foreign.stackVolumes.includes(name);
  });
}

/** The volumes on the engines that are the stack's, also those that an earlier state has left, or no stack's. */
export function storedVolumes({ volumes, otherStates, foreign }: Inventory): KnownVolume[] {
  const labelled = new Set([
    ...otherStates.volumes.map(({ name }) => name),
    ...foreign.stackVolumes,
  ]);
  const unlabelled = foreign.volumes.filter((name) => !labelled.has(name));
  return [...volumes, ...otherStates.volumes, ...unlabelled.map((name) => ({ name, labels: {} }))];
}
