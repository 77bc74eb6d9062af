/** Decides which volume gets the data of each one in a backup: the one that the group has at that folder. */
import { namesFromLabels } from "../../../naming/names.ts";
import { isSameFolder } from "../../../docker/mounts.ts";
import { UserError } from "../../../system/errors.ts";
import {
  groupVolumes,
  type MountingContainer,
  dataMountsOf,
  isInstance,
  type StackGroups,
} from "../groupVolumes.ts";
import type { ArchivedVolume, Manifest } from "./archive.ts";
import { archivedName } from "./volumeNames.ts";

/** A volume that an instance has, by its name in a backup. */
interface Place {
  readonly name: string;
  readonly path: string;
}

/**
 * Gives each volume of a part the name `into` if the group has renamed it since.
 *
 * @param part with only the volumes of its group.
 * @param containers those of the stack on the part's engine.
 * @returns also the names of the volumes that are restored, although the group would not read them.
 * @throws UserError if it is not clear which volume has the data of a folder.
 */
export function withTargets(
  stack: StackGroups,
  containers: readonly MountingContainer[],
  part: Manifest,
): { readonly part: Manifest; readonly unused: readonly string[] } {
  const unused: string[] = [];
  // An earlier version has not recorded which of its volumes were in use.
  const knowsUse = part.volumes.some(({ mountedAt }) => mountedAt !== undefined);
  const volumes = part.volumes.map((volume): ArchivedVolume => {
    const { places, isComplete } = placesOf(stack, containers, part.group, volume.name);
    const folder = volume.mountedAt ?? volume.path ?? volume.imageFolder;
    const own = { ...volume, into: undefined };
    if (places.some(({ name }) => name === volume.name)) return own;
    const unfilled = places.filter(({ name }) =>
      part.volumes.every((other) => other.name !== name),
    );
    const hadData = !knowsUse || volume.mountedAt !== undefined;
    const successor = unfilled.find(
      ({ path }) => folder !== undefined && isSameFolder(path, folder),
    );
    if (hadData && successor)
      return { ...own, into: successor.name, path: successor.path, imageFolder: undefined };
    // Without a container, it may be the volume for a folder of the image.
    if (!isComplete && volume.path === undefined) return own;
    if (hadData && folder === undefined && unfilled.length > 0)
      throw unclearError(unfilled[0]!.name, [volume]);
    unused.push(volume.name);
    return own;
  });
  for (const [into, rivals] of Map.groupBy(volumes, ({ into }) => into))
    if (into !== undefined && rivals.length > 1) throw unclearError(into, rivals);
  return { part: { ...part, volumes }, unused };
}

function unclearError(target: string, candidates: readonly ArchivedVolume[]): UserError {
  return new UserError(
    `The backup does not say whether the data for ${target} is in ${candidates.map(({ name }) => name).join(" or ")}, so ` +
      "nothing was restored. Give the entry of volumes the name that it had, or restore into a stack that has that name.",
  );
}

/**
 * The volumes of the instance that an archived one is named after: those of its container, or else those in the settings.
 * The settings lack the folders of the image.
 */
function placesOf(
  stack: StackGroups,
  containers: readonly MountingContainer[],
  group: string,
  archived: string,
): { readonly places: Place[]; readonly isComplete: boolean } {
  const index = Number(/^-(\d+)-/.exec(archived.slice(group.length))?.[1]);
  const { app, workload } = stack.groups.find(({ name }) => name === group) ?? {};
  const prefixes = { ...stack, prefix: namesFromLabels(stack.labels).prefix };
  const names = new Set(
    containers
      .filter(isInstance)
      .flatMap(dataMountsOf)
      .map(({ name }) => name),
  );
  const mounted = groupVolumes(
    stack,
    containers,
    [...names].map((name) => ({ name, labels: {} })),
  ).filter((volume) => volume.group === group && volume.isMounted);
  // A volume that has become shared keeps the name of the first instance.
  const first = Math.max(index, 1);
  const ofInstance = mounted.filter((volume) => [0, first, undefined].includes(volume.index));
  if (ofInstance.some((volume) => index === 0 || volume.index !== 0)) {
    const places = ofInstance.map(({ name, path }) => ({
      name: archivedName(prefixes, group, name),
      path: path!,
    }));
    return { places, isComplete: true };
  }
  const named = (at: number, entries: Readonly<Record<string, string>> = {}) =>
    Object.entries(entries)
      .filter(([key]) => !key.includes("/"))
      .map(([key, path]) => ({ name: `${group}-${at}-${key}`, path }));
  const wasOwn = named(1, app?.sharedVolumes).filter(({ name }) => name === archived);
  const places = [
    ...named(first, (app ?? workload)?.volumes),
    ...named(0, app?.sharedVolumes),
    ...wasOwn,
  ];
  return { places, isComplete: false };
}
