/**
 * An app or a workload never starts without its data, unless its setting `detachedVolumes` says so.
 *
 * Most cases follow from the settings alone, and are refused before anything is created. The others depend on the
 * folders in which the image keeps data, and are refused as soon as the image is known. An instance is here an app's
 * instance, or a member with a workload.
 */
import {
  isAnonymous,
  isHostFolder,
  isSameFolder,
  isTemporary,
  type Mount,
} from "../../docker/mounts.ts";
import type { Program } from "../../settings/program/program.ts";
import { type GroupVolume, imageVolumeName } from "./groupVolumes.ts";

interface PreviousMount extends Mount {
  /** Whether only the settings can keep the mount. An app keeps that for a VOLUME instruction of its image by itself. */
  readonly isDeclared: boolean;
}

/** An existing volume with the data of an instance. */
interface StoredVolume {
  readonly name: string;
  /** The mount path when the volume was created. Undefined for an image's VOLUME, or if an older version created it. */
  readonly path: string | undefined;
  /** Whether the user has created it, and not the stack. Default: false. */
  readonly isOfUser?: boolean;
  /** The engine that has it, if the instance's engine does not. */
  readonly otherEngine?: string | undefined;
}

/** A volume of a group that has no instances any more, and which may be the instance's group under its old name. */
export interface OrphanedVolume extends Pick<GroupVolume, "name" | "group" | "path" | "isMounted"> {
  /** Whether it is known without the image that the instance gets a new, empty volume at the same folder. */
  readonly isReplaced: boolean;
}

export interface InstanceData {
  /** The key of its settings in the group. */
  readonly kind: "app" | "workload";
  readonly group: string;
  readonly detached: Program["detachedVolumes"];
  /** The mounts that the settings name now. */
  readonly declared: readonly Mount[];
  /** The volumes and writable host folders of the instance's last container; undefined if there is none, as after a destroy. */
  readonly previous: readonly PreviousMount[] | undefined;
  readonly stored: readonly StoredVolume[];
  /** Default: none. */
  readonly orphaned?: readonly OrphanedVolume[];
  /** The names of other groups' shared volumes, by their keys such as `web/uploads`. Default: none. */
  readonly volumesOfOthers?: ReadonlyMap<string, string>;
  /** The engine that the instance is leaving. Default: it stays. */
  readonly leftEngine?: string | undefined;
}

/** What an instance's image adds. */
export interface ImageData {
  /** The paths of the image's VOLUME instructions. */
  readonly folders: readonly string[];
  /** The mounts for the folders that the settings do not declare. */
  readonly mounts: readonly Mount[];
}

/**
 * Returns a message for each volume or host folder that an instance would start without, with how to keep or give up the data.
 *
 * @param image default: not known yet.
 */
export function dataLosses(instance: InstanceData, image?: ImageData): string[] {
  const { declared, leftEngine } = instance;
  // Without a container, only its volumes show where an instance has run.
  const stranded = (instance.previous ? [] : instance.stored).flatMap(({ name, otherEngine }) => {
    const mount = declared.find((candidate) => candidate.name === name);
    const isLost = mount && otherEngine !== undefined && !mayBeLost(mount, instance);
    return isLost ? describeLoss(mount, instance, otherEngine) : [];
  });
  const lost = lostMounts(instance, image);
  return [...lost.map((mount) => describeLoss(mount, instance, leftEngine)), ...stranded];
}

/** The previous mounts that an instance would start without, although `detachedVolumes` does not list them. */
export function lostMounts(instance: InstanceData, image: ImageData | undefined): Mount[] {
  const { declared, leftEngine } = instance;
  const isLost = ({ path, name, isDeclared }: PreviousMount) => {
    if (leftEngine !== undefined) return true;
    if (image?.mounts.some((mount) => mount.path === path && mount.name === name)) return false;
    const successor = declared.find((mount) => mount.path === path);
    if (successor !== undefined) return !isSameFolder(successor.name, name);
    // A volume may move to another folder, unless the image still keeps its data in this one.
    const hasMoved = declared.some((mount) => mount.name === name);
    return hasMoved ? (image?.folders.includes(path) ?? false) : isDeclared;
  };
  const previous = instance.previous ?? mountsAsStored(instance);
  return [
    ...previous.filter(isLost),
    ...unusedVolumes(instance, image),
    // A group that is removed while another gets an empty volume at the same folder has probably been renamed.
    ...replacedOrphans(instance, image?.mounts ?? []).filter(({ isMounted }) => isMounted),
  ].filter((mount) => !mayBeLost(mount, instance));
}

/**
 * For a preview that cannot know an app's image: the user's own volumes that the app would start without, unless that
 * image has the folders after which they are named. Such a volume has no label that says where it was mounted.
 */
export function likelyLosses(instance: InstanceData): string[] {
  const stored = instance.stored.filter(
    ({ name, isOfUser }) =>
      isOfUser === true || instance.declared.some((mount) => mount.name === name),
  );
  const declared = instance.declared.filter(
    ({ name }) => !entryOf(name, instance).key.includes("/"),
  );
  return unusedVolumes({ ...instance, stored, declared }, { folders: [], mounts: [] }).map(
    (mount) =>
      `${describeLoss(mount, instance, undefined)} If that volume is for another folder, which the image declares, list it in ` +
      "volumes with that folder.",
  );
}

/**
 * Warns of each new, empty volume at a folder where a group that was removed earlier has left data. That group may have
 * been renamed while the stack was stopped, but it may just as well be unrelated.
 *
 * @param imageMounts as in {@link ImageData}, for the warnings that depend on the image. Default: those that do not, and
 * that a preview can thus give.
 */
export function leftBehindWarnings(
  instance: InstanceData,
  imageMounts?: readonly Mount[],
): string[] {
  return replacedOrphans(instance, imageMounts ?? [])
    .filter(({ isReplaced }) => isReplaced === (imageMounts === undefined))
    .filter((orphan) => !orphan.isMounted && !mayBeLost(orphan, instance))
    .map(
      ({ path, name, group }) =>
        `groups.${instance.group}.${instance.kind} starts with an empty ${path}. The volume ${name} has the data that the removed group ` +
        `${group} had there; if you have renamed that group, copy the data as docs/containers/data.md shows.`,
    );
}

function mayBeLost({ path, name }: Mount, instance: InstanceData): boolean {
  const isConfirmed = !isAnonymous(name) && instance.detached[entryOf(name, instance).key] === path;
  return isConfirmed || isTemporary(path);
}

/** The volumes of removed groups at whose folders a new instance gets an empty volume. */
function replacedOrphans(instance: InstanceData, imageMounts: readonly Mount[]) {
  const { previous, stored, orphaned = [] } = instance;
  if (previous !== undefined) return [];
  const empty = imageMounts.filter(({ name }) => !stored.some((volume) => volume.name === name));
  return orphaned.flatMap((orphan) => {
    const path = orphan.isReplaced
      ? orphan.path
      : empty.find((mount) => wasMountedAt(orphan, mount.path))?.path;
    return path === undefined ? [] : [{ ...orphan, path }];
  });
}

/** Whether a volume had the data of a folder. An image's volume has no label with its folder, but is named after it. */
export function wasMountedAt(
  volume: Pick<GroupVolume, "name" | "group" | "path">,
  folder: string,
): boolean {
  if (volume.path !== undefined) return isSameFolder(volume.path, folder);
  return `-${entryOf(volume.name, volume).key}` === imageVolumeName("", folder);
}

/** The last container's mounts, reconstructed from the volumes' labels. */
function mountsAsStored({ stored, declared }: InstanceData): PreviousMount[] {
  const isInPlace = (path: string) =>
    declared.some(
      (mount) =>
        mount.path === path &&
        stored.some((volume) => volume.name === mount.name && volume.path === path),
    );
  return stored.flatMap(({ name, path }) =>
    path === undefined || isInPlace(path) ? [] : [{ name, path, isDeclared: true }],
  );
}

/** The volumes with an unknown path that an instance without a container would leave unused. */
function unusedVolumes(instance: InstanceData, image: ImageData | undefined): Mount[] {
  const { kind, group, previous, stored, declared, detached } = instance;
  if (previous !== undefined) return [];
  const mounts = [...declared, ...(image?.mounts ?? [])];
  const isEmpty = ({ name }: Mount) => !stored.some((volume) => volume.name === name);
  const areAllKnown = image !== undefined || kind === "workload";
  return stored
    .filter(({ name, path }) => path === undefined && !mounts.some((mount) => mount.name === name))
    .filter(({ name }) => !Object.hasOwn(detached, entryOf(name, instance).key))
    .flatMap(({ name, isOfUser }) => {
      const successor = mounts.find(({ path }) =>
        wasMountedAt({ name, group, path: undefined }, path),
      );
      if (successor && isEmpty(successor)) return [{ name, path: successor.path }];
      // The group's app has had it for a folder of its image.
      if (kind === "workload" && !isOfUser) return successor ? [] : [{ name, path: unknownFolder }];
      const empty = areAllKnown ? mounts.find(isEmpty) : undefined;
      return empty ? [{ name, path: empty.path }] : [];
    });
}

const unknownFolder = "/FOLDER";

/**
 * The entry of the settings that a volume is named after: `PREFIX-GROUP-INDEX-KEY`, with the index 0 if it is shared.
 * The key of a host folder is its path on the host.
 */
export function entryOf(
  volume: string,
  instance: Pick<InstanceData, "group" | "volumesOfOthers" | "orphaned">,
): { readonly key: string; readonly isShared: boolean } {
  if (isHostFolder({ name: volume })) return { key: volume, isShared: true };
  const { volumesOfOthers = new Map<string, string>(), orphaned } = instance;
  const [borrowedKey] = [...volumesOfOthers].find(([, name]) => name === volume) ?? [];
  if (borrowedKey !== undefined) return { key: borrowedKey, isShared: true };
  const { group } = orphaned?.find(({ name }) => name === volume) ?? instance;
  // A key may have a number between dashes too. A volume that another group no longer shares has that group's name.
  const [, index, key = volume] =
    new RegExp(`-${group}-(\\d+)-(.+)$`).exec(volume) ?? /^.+-(\d+)-(.+)$/.exec(volume) ?? [];
  return { key, isShared: index === "0" };
}

/** @param leftEngine the engine that has the volume, if the instance is going to run on another. */
function describeLoss(
  { path, name }: Mount,
  instance: InstanceData,
  leftEngine: string | undefined,
): string {
  const { kind, group, orphaned } = instance;
  const where = path === unknownFolder ? "the folder that the volume is named after" : path;
  const loss = `groups.${group}.${kind} would start without its data in ${where}, which is`;
  const previousGroup = orphaned?.find((orphan) => orphan.name === name)?.group;
  const { key, isShared } = entryOf(name, instance);
  const needsApp = kind === "workload" && (isShared || isAnonymous(name));
  const restore = previousGroup
    ? `give the group ${previousGroup} its name back`
    : needsApp
      ? "let the group stay an app"
      : undefined;
  if (isAnonymous(name)) {
    return (
      `${loss} in the unnamed volume ${name.slice(0, 12)}, and Docker deletes that with the container. To keep the data, ` +
      `${restore ?? `take ${path} out of volumes`}. To start without it, remove the container with \`docker rm --force --volumes\`.`
    );
  }
  const entry = `{ ${key}: ${path} }`;
  if (isHostFolder({ name })) {
    const keep =
      leftEngine === undefined
        ? (restore ?? `set \`hostFolders: { ${path}: ${name} }\``)
        : `leave the group on the engine ${leftEngine}`;
    return (
      `${loss} in the host folder ${name}. To keep the data, ${keep}. If you have moved it, or to start without it, add ` +
      `\`detachedVolumes: ${entry}\`.`
    );
  }
  const setEntry = `set \`${isShared ? "sharedVolumes" : "volumes"}: ${entry}\``;
  const folder = instance.declared.find((mount) => mount.path === path && isHostFolder(mount));
  // The volume may be a mere copy of the folder, as after an import.
  if (folder !== undefined && instance.previous === undefined) {
    return (
      `groups.${group}.${kind} has the host folder ${folder.name} at ${path}, and would leave the volume ${name} unused. If the folder ` +
      `has the current data, add \`detachedVolumes: ${entry}\`. If the volume has it, ${restore ?? setEntry} in place of the folder.`
    );
  }
  const keep =
    leftEngine === undefined
      ? `in the volume ${name}. To keep the data, ${restore ?? setEntry}`
      : `in the volume ${name} on the engine ${leftEngine}. To keep the data, leave the group there`;
  return (
    `${loss} ${keep}, or copy it as docs/containers/data.md shows. To start without it, add \`detachedVolumes: ${entry}\`; ` +
    "the volume stays on the engine."
  );
}
