/**
 * What an entry of `detachedVolumes` stands for. Its key names one volume, which must not be in use in the same way while
 * the entry is there. So an entry that stays in the settings never gives up data that was written after it was added.
 *
 * - `KEY`: a volume of the group that it does not mount any more, or the path of a host folder.
 * - `GROUP/KEY`: a volume of another group.
 * - `KEY@ENGINE`: the volume on an engine that the group has left.
 * - `KEY@moved`: a volume that the group mounts at another folder now.
 * - `KEY@deleted`: a volume that somebody has removed. Its successor has the same name, so the entry counts for only one
 *   `up`, and the next loss needs `KEY@deleted-2`.
 */
import { isAnonymous, isHostFolder, isSameFolder, type Mount } from "../../docker/mounts.ts";
import type { Program } from "../../settings/program/program.ts";

/** What the entries of one app instance, or of one member with a workload, refer to. */
export interface Entries {
  /** The key of its settings in the group. */
  readonly kind: "app" | "workload";
  readonly group: string;
  /** What precedes the group in the names of the stack's volumes. It may look like a group's, as in `serf-db-1-`. */
  readonly stackPrefix: string;
  /** Default: the stack has only one. */
  readonly engine?: string | undefined;
  readonly detached: Program["detachedVolumes"];
  /** The mounts that the settings name now. */
  readonly declared: readonly Mount[];
  /** The volumes of groups that have no instances any more. Default: none. */
  readonly orphaned?: readonly { readonly name: string; readonly group: string }[];
  /** The names of other groups' shared volumes, by their keys such as `web/uploads`. Default: none. */
  readonly volumesOfOthers?: ReadonlyMap<string, string>;
  /** The keys of its entries for deleted volumes that an earlier `up` has had. Default: none. */
  readonly spent?: readonly string[];
}

/**
 * The entry of the settings that a volume is named after: `PREFIX-GROUP-INDEX-KEY`, with the index 0 if it is shared.
 * The key of a host folder is its path on the host.
 */
export function entryOf(
  volume: string,
  instance: Pick<Entries, "group" | "stackPrefix" | "volumesOfOthers" | "orphaned">,
): { readonly key: string; readonly isShared: boolean } {
  if (isHostFolder({ name: volume })) return { key: volume, isShared: true };
  const { volumesOfOthers = new Map<string, string>(), orphaned, stackPrefix } = instance;
  const [borrowedKey] = [...volumesOfOthers].find(([, name]) => name === volume) ?? [];
  if (borrowedKey !== undefined) return { key: borrowedKey, isShared: true };
  const orphan = orphaned?.find(({ name }) => name === volume);
  const rest = volume.startsWith(stackPrefix) ? volume.slice(stackPrefix.length) : volume;
  // A key may have a number between dashes too. A volume that another group no longer shares has that group's name.
  const [, index, key = volume] =
    new RegExp(`(?:^|-)${(orphan ?? instance).group}-(\\d+)-(.+)$`).exec(rest) ??
    /^.+-(\d+)-(.+)$/.exec(rest) ??
    [];
  return { key: orphan ? `${orphan.group}/${key}` : key, isShared: index === "0" };
}

/**
 * The key of the entry that gives up a volume's data.
 *
 * @param leftEngine the engine that has the volume, if the instance is going to run on another.
 */
export function detachingKey(volume: string, instance: Entries, leftEngine?: string): string {
  const { key } = entryOf(volume, instance);
  if (leftEngine !== undefined) return `${key}@${leftEngine}`;
  return instance.declared.some(({ name }) => name === volume) ? `${key}@moved` : key;
}

/** The key of the entry that lets an instance start on an empty volume in place of a deleted one. */
export function deletionKey(volume: string, instance: Entries): string {
  const first = `${entryOf(volume, instance).key}@deleted`;
  let key = first;
  for (let count = 2; instance.spent?.includes(key); count++) key = `${first}-${count}`;
  return key;
}

/** The entries that give up this volume if it is deleted, each with the volume's name in place of its key. */
export function deletionEntriesOf(volume: string, detached: Entries["detached"]): string[] {
  return Object.keys(detached).flatMap((entry) => {
    const [, key, suffix] = /^(.+)(@deleted(?:-\d+)?)$/.exec(entry) ?? [];
    return key !== undefined && volume.endsWith(`-${key}`) ? volume + suffix! : [];
  });
}

/** How to add an entry. YAML refuses a second key `detachedVolumes`. */
export function entryAdvice(key: string, path: string, { detached }: Entries): string {
  const entry = `\`detachedVolumes: { ${key}: ${path} }\``;
  return Object.keys(detached).length === 0
    ? `add ${entry}`
    : `merge ${entry} into the present entries`;
}

/** No entry gives up an anonymous volume, which Docker would delete. */
export function isDetached({ path, name }: Mount, instance: Entries, leftEngine?: string): boolean {
  const folder = instance.detached[detachingKey(name, instance, leftEngine)];
  return !isAnonymous(name) && folder !== undefined && isSameFolder(folder, path);
}

/** An error for each entry that names one of these mounts, and so would excuse the next change that loses its data. */
export function entriesInUse(instance: Entries, mounts: readonly Mount[]): string[] {
  const { kind, group, engine, detached } = instance;
  return mounts.flatMap(({ path, name }) => {
    const { key } = entryOf(name, instance);
    const isHere = isSameFolder(detached[`${key}@moved`] ?? "", path);
    const keys = [key, `${group}/${key}`, engine && `${key}@${engine}`, isHere && `${key}@moved`];
    return Object.keys(detached)
      .filter((entry) => keys.includes(entry))
      .map(
        (entry) =>
          `groups.${group}.${kind}.detachedVolumes has ${entry}, but the ${kind} keeps its data in ${path} there, and a later ` +
          "change could lose that data unnoticed; remove the entry. If one is still needed, the next preview names it.",
      );
  });
}
