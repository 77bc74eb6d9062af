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
import { ownCommand, stackOption } from "../../output/advice.ts";
import { namesItsFolder } from "../../settings/program/volumes.ts";
import { imageVolumeName } from "../../naming/volumes.ts";
import {
  deletionKey,
  detachingKey,
  entryAdvice,
  type Entries,
  entriesInUse,
  entryOf,
  isDetached,
} from "./detachedVolumes.ts";
import type { GroupVolume } from "./groupVolumes.ts";

interface PreviousMount extends Mount {
  /** Whether only the settings can keep the mount. That for a VOLUME instruction of the image is kept without them. */
  readonly isDeclared: boolean;
}

/** A volume with the data of an instance. It exists, unless it was in use when somebody deleted it. */
interface StoredVolume {
  readonly name: string;
  /** The mount path when the volume was created. Undefined for an image's VOLUME, or without the label. */
  readonly path: string | undefined;
  /** Whether the user has created it, and nothing says where it was mounted. Default: false. */
  readonly isOfUser?: boolean;
  /** The image's VOLUME for which it was created. Default: none, or it lacks the label. */
  readonly imageFolder?: string | undefined;
  /** The engines that have it, if the instance's engine does not. Default: none. */
  readonly otherEngines?: readonly string[];
  /** Where it was last mounted. Default: unknown. */
  readonly lastPath?: string | undefined;
  /** The volumes that were used later, and so may have newer data for its folder. Default: none. */
  readonly newer?: readonly string[];
}

/** A volume of a group that has no instances any more, and which may be the instance's group under its old name. */
export interface OrphanedVolume extends Pick<GroupVolume, "name" | "group" | "path" | "isMounted"> {
  /** Whether it is known without the image that the instance gets an empty or older volume at the same folder. */
  readonly isReplaced: boolean;
}

export interface InstanceData extends Entries {
  /** The label of its cluster, of which a program may have several. Default: the running stack. */
  readonly stack?: string | undefined;
  /** The volumes and writable host folders of the instance's last container; undefined if there is none, as after a destroy. */
  readonly previous: readonly PreviousMount[] | undefined;
  readonly stored: readonly StoredVolume[];
  /** Default: none. */
  readonly orphaned?: readonly OrphanedVolume[];
  /** The keys of the existing volumes of all its group's instances. Default: none. */
  readonly groupKeys?: readonly string[];
  /** The stack's volumes that were in use when somebody deleted them. Default: none. */
  readonly deleted?: readonly string[];
  /** The engine that the instance is leaving. Default: it stays. */
  readonly leftEngine?: string | undefined;
}

/** What an instance's image adds. */
interface ImageData {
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
  const mounts = [...declared, ...(image?.mounts ?? [])];
  // Without a container, only its volumes show where an instance has run.
  const stranded = (instance.previous ? [] : instance.stored).flatMap(
    ({ name, otherEngines = [] }) => {
      const mount = mounts.find((candidate) => candidate.name === name);
      return otherEngines.flatMap((engine) =>
        mount && !mayBeLost(mount, instance, engine) ? describeLoss(mount, instance, engine) : [],
      );
    },
  );
  const lost = lostMounts(instance, image);
  const losses = lost.map((mount) => describeLoss(mount, instance, leftEngine));
  const deletions = deletedMounts(instance).flatMap((mount) => deletionError(mount, instance));
  return [...entriesInUse(instance, declared), ...losses, ...stranded, ...deletions];
}

/** The deleted volumes that an instance would get again, empty. Those for an image's folders stay, whatever its image. */
export function deletedMounts(instance: InstanceData): Mount[] {
  const { stored, declared, deleted = [], leftEngine } = instance;
  if (leftEngine !== undefined) return [];
  return stored
    .filter(({ name }) => deleted.includes(name))
    .flatMap(({ name, imageFolder: path }) => {
      const ofImage =
        path === undefined || isDetached({ name, path }, instance) ? [] : { name, path };
      return declared.find((mount) => mount.name === name) ?? ofImage;
    })
    .filter(({ path }) => !isTemporary(path));
}

function deletionError({ name, path }: Mount, instance: InstanceData): string[] {
  const { stack, group, kind, detached } = instance;
  const key = deletionKey(name, instance);
  if (isSameFolder(detached[key] ?? "", path)) return [];
  return [
    `groups.${group}.${kind} would start without its data in ${path}, since the volume ${name} has been deleted. To restore a ` +
      `backup, run ${ownCommand("restore", `${stackOption(stack)} ${group} FILE`.trim())}. To start with an empty volume, ${entryAdvice(key, path, instance)}.`,
  ];
}

/** The previous mounts that an instance would start without, although `detachedVolumes` does not list them. */
function lostMounts(instance: InstanceData, image: ImageData | undefined): Mount[] {
  const { declared, leftEngine } = instance;
  const isLost = ({ path, name, isDeclared }: PreviousMount) => {
    if (leftEngine !== undefined) return true;
    const isHere = (folder: string) => isSameFolder(folder, path);
    if (image?.mounts.some((mount) => isHere(mount.path) && mount.name === name)) return false;
    const successor = declared.find((mount) => isHere(mount.path));
    if (successor !== undefined) return !isSameFolder(successor.name, name);
    // A volume may move to another folder, unless the image still keeps its data in this one.
    const hasMoved = declared.some((mount) => mount.name === name);
    return hasMoved ? (image?.folders.some(isHere) ?? false) : isDeclared;
  };
  const previous = instance.previous ?? mountsAsStored(instance);
  return [
    ...previous.filter(isLost),
    ...unusedVolumes(instance, image),
    ...replacedOrphans(instance, image?.mounts ?? []),
  ].filter((mount) => !mayBeLost(mount, instance, leftEngine));
}

/**
 * For a preview that cannot know the image: the user's own volumes that the instance would start without, unless that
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

function mayBeLost(mount: Mount, instance: InstanceData, leftEngine: string | undefined): boolean {
  return isDetached(mount, instance, leftEngine) || isTemporary(mount.path);
}

/** The volumes of removed groups at whose folders a new instance gets an empty or older volume. It has probably been renamed. */
function replacedOrphans(instance: InstanceData, imageMounts: readonly Mount[]): Mount[] {
  const { previous, orphaned = [] } = instance;
  if (previous !== undefined) return [];
  return orphaned.flatMap((orphan) => {
    const successor = imageMounts.find(
      ({ name, path }) =>
        wasMountedAt(orphan, path, instance) && mayReplace(name, orphan, instance),
    );
    const path = orphan.isReplaced ? orphan.path : successor?.path;
    return path === undefined ? [] : [{ name: orphan.name, path }];
  });
}

/** Whether a volume lacks the data of a removed group's. A group that has had its like beside that one merely grows. */
export function mayReplace(
  volume: string,
  orphan: Pick<GroupVolume, "name" | "isMounted">,
  {
    group,
    stackPrefix,
    stored,
    groupKeys = [],
  }: Pick<InstanceData, "group" | "stackPrefix" | "stored" | "groupKeys">,
): boolean {
  const existing = stored.find(({ name }) => name === volume);
  if (existing !== undefined) return existing.newer?.includes(orphan.name) ?? false;
  return orphan.isMounted || !groupKeys.includes(entryOf(volume, { group, stackPrefix }).key);
}

/** Whether a volume had the data of a folder. An image's volume has no label with its folder, but is named after it. */
export function wasMountedAt(
  volume: Pick<GroupVolume, "name" | "group" | "path">,
  folder: string,
  { stackPrefix }: Pick<Entries, "stackPrefix">,
): boolean {
  if (volume.path !== undefined) return isSameFolder(volume.path, folder);
  return (
    `-${entryOf(volume.name, { group: volume.group, stackPrefix }).key}` ===
    imageVolumeName("", folder)
  );
}

/** The last container's mounts, reconstructed from what is known of the volumes. */
function mountsAsStored(instance: InstanceData): PreviousMount[] {
  const { group, stored, declared } = instance;
  const isInPlace = ({ name, path }: Mount) =>
    stored.some(
      (volume) =>
        folderOf(volume) === path &&
        !volume.newer?.includes(name) &&
        declared.some((mount) => mount.name === volume.name && mount.path === path),
    );
  return stored.flatMap((volume) => {
    const [name, path] = [volume.name, folderOf(volume)];
    if (path === undefined || isInPlace({ name, path })) return [];
    const isOfImage = wasMountedAt({ name, group, path: volume.imageFolder }, path, instance);
    return { name, path, isDeclared: volume.path !== undefined || !isOfImage };
  });
}

function folderOf({ lastPath, path, imageFolder }: StoredVolume): string | undefined {
  return lastPath ?? path ?? imageFolder;
}

/** The volumes with an unknown path that an instance without a container would leave unused. */
function unusedVolumes(instance: InstanceData, image: ImageData | undefined): Mount[] {
  const { group, previous, stored, declared, detached } = instance;
  if (previous !== undefined) return [];
  const mounts = [...declared, ...(image?.mounts ?? [])];
  const isEmpty = ({ name }: Mount) => !stored.some((volume) => volume.name === name);
  return stored
    .filter(({ name, path }) => path === undefined && !mounts.some((mount) => mount.name === name))
    .filter(({ name }) => !Object.hasOwn(detached, entryOf(name, instance).key))
    .flatMap(({ name }) => {
      const successor = mounts.find(({ path }) =>
        wasMountedAt({ name, group, path: undefined }, path, instance),
      );
      if (successor && isEmpty(successor)) return [{ name, path: successor.path }];
      const empty = image && mounts.find(isEmpty);
      return empty ? [{ name, path: empty.path }] : [];
    });
}

/** @param leftEngine the engine that has the volume, if the instance is going to run on another. */
function describeLoss(
  { path, name }: Mount,
  instance: InstanceData,
  leftEngine: string | undefined,
): string {
  const { kind, group, orphaned } = instance;
  const loss = `groups.${group}.${kind} would start without its data in ${path}, which is`;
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
  const addEntry = entryAdvice(detachingKey(name, instance, leftEngine), path, instance);
  if (isHostFolder({ name })) {
    const keep =
      leftEngine === undefined
        ? (restore ?? `set \`hostFolders: { ${path}: ${name} }\``)
        : `leave the group on the engine ${leftEngine}`;
    return (
      `${loss} in the host folder ${name}. To keep the data, ${keep}. If you have moved it, or to start without it, ` +
      `${addEntry}.`
    );
  }
  const setEntry = `set \`${isShared ? "sharedVolumes" : "volumes"}: { ${key}: ${path} }\``;
  if (leftEngine === undefined && instance.deleted?.includes(name))
    return `${loss} in the deleted volume ${name}. Before you restore a backup, ${restore ?? setEntry}. To start without it, ${addEntry}.`;
  const folder = instance.declared.find((mount) => mount.path === path && isHostFolder(mount));
  // The volume may be a mere copy of the folder, as after an import.
  if (folder !== undefined && instance.previous === undefined) {
    return (
      `groups.${group}.${kind} has the host folder ${folder.name} at ${path}, and would leave the volume ${name} unused. If the folder ` +
      `has the current data, ${addEntry}. If the volume has it, ${restore ?? setEntry} in place of the folder.`
    );
  }
  const keep =
    leftEngine === undefined
      ? `in the volume ${name}. To keep the data, ${restore ?? setEntry}`
      : `in the volume ${name} on the engine ${leftEngine}. To keep the data, leave the group there`;
  const older = instance.stored.find(
    (volume) => volume.newer?.includes(name) && folderOf(volume) === path,
  );
  const start = older ? `with the older data in ${older.name}` : "without it";
  return (
    `${loss} ${keep}, or copy it as docs/containers/data.md shows. To start ${start}, ${addEntry}; ` +
    `the volume stays on the engine.${scratchNote(path, detachingKey(name, instance, leftEngine), instance)}`
  );
}

/** Giving a volume up may leave its folder without any, even if the image declares it. */
function scratchNote(path: string, added: string, { declared, detached }: InstanceData): string {
  const keys = [
    added,
    ...Object.keys(detached).filter((key) => isSameFolder(detached[key]!, path)),
  ];
  const key = keys.find((key) => namesItsFolder(key, path));
  if (key === undefined || declared.some((mount) => isSameFolder(mount.path, path))) return "";
  return ` With the entry ${key}, ${path} loses its files with each container.`;
}
