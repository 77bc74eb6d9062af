/**
 * The folders that an image declares with VOLUME. Docker would create a new, empty volume there for each container, so
 * each app instance and each member with a workload gets a named volume instead, which its successive containers use.
 */
import { resolve } from "node:path/posix";
import { ignoreEngineError } from "../../docker/api.ts";
import type { Engine } from "../../docker/engine.ts";
import { findImage } from "../../docker/images/pull.ts";
import { isAnonymous, isSameFolder, isTemporary, type Mount } from "../../docker/mounts.ts";
import { isUnlabelled } from "../../migrations/unlabelledVolumes.ts";
import { onOneLine } from "../../output/printable.ts";
import { dataFolder } from "../../serf/config.ts";
import { reservedPathAt } from "../../settings/program/memberPaths.ts";
import type { Program } from "../../settings/program/program.ts";
import { scratchFolders } from "../../settings/program/volumes.ts";
import { isAtOrBelow } from "../../settings/values/paths.ts";
import { imageVolumeName, imageVolumeSuffix, newImageMount } from "../../naming/volumes.ts";
import { dataLosses, type InstanceData, likelyLosses } from "./dataGuard.ts";
import { entriesInUse, entryAdvice, entryOf, isDetached } from "./detachedVolumes.ts";

export interface InstanceFolders extends InstanceData {
  /** The name prefix of its volumes. */
  readonly prefix: string;
  /** The folders that need not last. */
  readonly scratch: readonly string[];
  /** The volumes of its last containers that the next one can mount, the newest first. */
  readonly carried: readonly Mount[];
  /** The folders whose data is copied from anonymous volumes. Default: none. */
  readonly copied?: readonly string[];
  /** The names of the volumes of other stacks. Default: none. */
  readonly foreign?: readonly string[];
}

/** The folders in which an image keeps data; undefined if the engine does not have it. */
export async function imageVolumePaths(
  engine: Engine,
  image: string,
): Promise<string[] | undefined> {
  const found = await findImage(engine, image);
  return found && Object.keys(found.Config.Volumes ?? {}).filter((path) => !isTemporary(path));
}

/**
 * The volumes for the folders that the settings do not name.
 *
 * @param folders those of the image; undefined if it is not known, or is that of the last container.
 */
export function imageMounts(instance: InstanceFolders, folders?: readonly string[]): Mount[] {
  const { prefix, declared, stored, copied = [] } = instance;
  const isAt = (folder: string) => (mount: Mount) => isSameFolder(mount.path, folder);
  const labelled = stored.flatMap(({ name, imageFolder: path }) => (path ? { name, path } : []));
  const continued = (
    instance.previous ? instance.carried : [...instance.carried, ...labelled]
  ).filter(
    (mount) => !isDetached(mount, instance) && !declared.some(({ name }) => name === mount.name),
  );
  // Another image may keep its data elsewhere: it must not start without the data that is there.
  const isOfImage = ({ path, name }: Mount) =>
    isAnonymous(name) ||
    ["", imageVolumeSuffix].some((end) => name === imageVolumeName(prefix, path) + end);
  const kept = folders ? continued.filter(isOfImage) : continued;
  const mounts: Mount[] = [];
  for (const folder of [...(folders ?? []), ...copied, ...kept.map(({ path }) => path)].sort()) {
    if (isTemporary(folder) || [...declared, ...mounts].some(isAt(folder))) continue;
    const ofOtherFolders = stored.filter(({ path = folder }) => !isSameFolder(path, folder));
    const taken = [...declared, ...continued, ...mounts, ...ofOtherFolders].map(({ name }) => name);
    // An image may have a slash at the end, which a stored volume's name may reflect.
    const isStored = stored.some(({ name }) => name === imageVolumeName(prefix, folder));
    const fresh = newImageMount(prefix, isStored ? folder : resolve(folder), taken);
    const mount = continued.find(isAt(folder)) ?? (lasts(fresh, instance) ? fresh : undefined);
    if (mount !== undefined) mounts.push({ path: mount.path, name: mount.name });
  }
  return mounts;
}

/** A volume that the group has for a folder stays in use until an entry names exactly that volume. */
function lasts(mount: Mount, instance: InstanceFolders): boolean {
  const { scratch, groupKeys = [] } = instance;
  if (!scratch.some((folder) => isSameFolder(folder, mount.path))) return true;
  return groupKeys.includes(entryOf(mount.name, instance).key) && !isGivenUp(mount, instance);
}

function isGivenUp(mount: Mount, instance: InstanceFolders): boolean {
  const stored = instance.stored.filter(({ name }) => name === mount.name);
  return isDetached(mount, instance) && !stored.some(isUnlabelled);
}

interface DataFolders {
  readonly mounts: readonly Mount[];
  /** Why the instance must not start; see {@link dataLosses}. */
  readonly losses: readonly string[];
}

/** The {@link imageMounts}, checked against the instance's data. */
export function dataFolders(
  instance: InstanceFolders,
  folders: readonly string[] | undefined,
): DataFolders {
  const mounts = imageMounts(instance, folders);
  if (folders === undefined) return { mounts, losses: [] };
  // An app that does not change keeps such a volume until it does.
  const named = mounts.filter((mount) => !isGivenUp(mount, instance));
  const losses = [
    ...entriesInUse(instance, named),
    ...dataLosses(instance, { folders, mounts }),
    ...mounts.flatMap((mount) => reservedFolderError(mount, instance)),
    ...mounts.flatMap((mount) => foreignVolumeError(mount, instance)),
  ];
  return { mounts, losses };
}

/** A volume there would keep the programs and the handlers of the member's first image. */
function reservedFolderError({ path, name }: Mount, instance: InstanceData): string[] {
  const taken = instance.kind === "workload" && reservedPathAt(path);
  if (!taken || isAtOrBelow(dataFolder, path)) return [];
  return [
    `The image of groups.${instance.group}.workload keeps data in ${onOneLine(path)}, but the stack needs ${taken} in each member. ` +
      `If that folder need not last, ${entryAdvice(entryOf(name, instance).key, onOneLine(path), instance)}; otherwise use \`app\`.`,
  ];
}

/** The group `a-db` of the stack `dev` and the group `db` of `dev-a` have the same names. */
function foreignVolumeError({ path, name }: Mount, instance: InstanceFolders): string[] {
  const { kind, group, carried, foreign = [] } = instance;
  if (!foreign.includes(name) || carried.some((mount) => mount.name === name)) return [];
  return [
    `groups.${group}.${kind} would get the volume ${name} for ${onOneLine(path)}, but that has the data of another stack; give the group another name.`,
  ];
}

/** Swarm deletes a task's volumes with it, and may start the next task on any node. */
export function serviceDataLosses(
  group: string,
  app: Program,
  folders: readonly string[],
): string[] {
  const lasting = folders.filter((folder) => !scratchFolders(app).includes(resolve(folder)));
  return lasting.map(
    (folder) =>
      `The image of groups.${group}.app keeps data in ${onOneLine(folder)}, which Swarm deletes with each container. To keep it, list ` +
      "the nodes in engines instead of setting swarm to services. If it need not last, add " +
      `\`detachedVolumes: { ${imageVolumeName("", resolve(folder)).slice(1)}: ${onOneLine(folder)} }\`.`,
  );
}

/**
 * The data in the user's own volumes that an instance without a container would start without. An `up` finds that out from
 * the image, which a preview neither builds nor pulls.
 */
export async function previewedLosses(
  engine: Engine,
  image: string,
  instance: InstanceFolders,
): Promise<readonly string[]> {
  const { previous, stored } = instance;
  if (previous !== undefined || !stored.some(({ isOfUser }) => isOfUser)) return [];
  const folders = await imageVolumePaths(engine, image).catch(ignoreEngineError);
  return folders ? dataFolders(instance, folders).losses : likelyLosses(instance);
}
