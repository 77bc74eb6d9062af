/** Collects what the state and the engines know about the data of one container, for `dataGuard.ts` to check. */
import {
  hostPathOf,
  isAnonymous,
  isHostFolder,
  isSameFolder,
  type Mount,
} from "../../docker/mounts.ts";
import { imageFolderLabel, type Labels, pathLabel, stackLabel } from "../../naming/labels.ts";
import type { Names } from "../../naming/names.ts";
import { scratchFolders } from "../../settings/program/volumes.ts";
import { ownMounts } from "../containers/volumes.ts";
import type { PlannedMember } from "../plan/agents.ts";
import { mayReplace, type OrphanedVolume, wasMountedAt } from "./dataGuard.ts";
import { entryOf } from "./detachedVolumes.ts";
import type { GroupVolume, KnownVolume, StackGroups } from "./groupVolumes.ts";
import type { InstanceFolders } from "./imageFolders.ts";
import type { LastContainer, StackData } from "./stackData.ts";

interface DataContext {
  readonly data: StackData;
  readonly labels?: Labels;
  readonly names: Pick<Names, "prefix">;
  readonly nameOf: (resource: string) => string;
  readonly settings: {
    readonly groups: readonly (StackGroups["groups"][number] & { readonly count: number })[];
  };
}

/** An app instance, or a member with a workload. */
interface Instance extends Pick<
  InstanceFolders,
  | "kind"
  | "group"
  | "detached"
  | "declared"
  | "volumesOfOthers"
  | "prefix"
  | "scratch"
  | "carried"
  | "copied"
> {
  /** In its group, from 1. */
  readonly index: number;
  /** Undefined if the stack has only one. */
  readonly engine: string | undefined;
  readonly last: LastContainer | undefined;
  /** Returns the volume that it gets for the folder of a removed group's volume, although no setting says so. Default: none. */
  readonly impliedSuccessorOf?: (volume: GroupVolume<KnownVolume>) => Mount | undefined;
}

export function instanceData(context: DataContext, instance: Instance): InstanceFolders {
  const { data, settings, names, nameOf } = context;
  const { index, engine, last, impliedSuccessorOf, ...own } = instance;
  const { kind, group, declared } = own;
  // A volume is named after its resource, which has the prefix of its cluster.
  const stackPrefix = `${names.prefix}-${nameOf("")}`;
  const keyOf = (name: string, owner = group) => entryOf(name, { group: owner, stackPrefix }).key;
  const volumes = data.groupVolumes.filter((volume) => [0, index].includes(volume.index ?? index));
  const otherEnginesWith = (volume: string) => {
    const engines = data.enginesWith(volume);
    return engine === undefined || engines.includes(engine)
      ? []
      : engines.filter((name) => name !== undefined);
  };
  const stored = volumes
    .filter((volume) => volume.group === group && volume.index !== undefined)
    .map(({ name, labels }) => ({
      name,
      path: labels[pathLabel],
      imageFolder: labels[imageFolderLabel],
      otherEngines: otherEnginesWith(name),
      isOfUser: !(stackLabel in labels) && data.lastPath(name) === undefined,
      lastPath: data.lastPath(name),
      newer: data.usedAfter(name),
    }));
  // The state has what the engine reports, too. A Linux host may really have such a folder.
  const written = [...declared.map(({ name }) => name), ...Object.keys(own.detached)];
  const asDeclared = (name: string) =>
    written.some((other) => isSameFolder(other, name)) ? name : hostPathOf(name);
  // An app passes an anonymous volume on to its next container only.
  const withOrigin = (mount: Mount) => ({
    ...mount,
    name: asDeclared(mount.name),
    isDeclared:
      isHostFolder(mount) ||
      data.recorded(mount.name) !== undefined ||
      (kind === "workload" && isAnonymous(mount.name)),
  });
  const inUse = settings.groups.filter(
    ({ count, app, workload }) => count > 0 && (app ?? workload),
  );
  const groupKeys = data.groupVolumes
    .filter((volume) => volume.group === group)
    .map(({ name }) => keyOf(name));
  const ofImage = stored.flatMap(({ name, imageFolder: path }) => (path ? { name, path } : []));
  const orphaned = volumes
    .filter((volume) => !inUse.some(({ name }) => name === volume.group))
    .map((volume): OrphanedVolume => {
      // A label has only the first folder of a volume, which may have moved since.
      const hasItsKey = ({ name }: Mount) =>
        !volume.isMounted && keyOf(name) === keyOf(volume.name, volume.group);
      const successor =
        [...declared, ...ofImage].find(({ path }) => wasMountedAt(volume, path, { stackPrefix })) ??
        declared.find(hasItsKey) ??
        impliedSuccessorOf?.(volume);
      const isReplaced =
        successor !== undefined &&
        (stored.some(({ name }) => name === successor.name) || !data.exists(successor.name)) &&
        mayReplace(successor.name, volume, { group, stackPrefix, stored, groupKeys });
      return { ...volume, path: successor?.path ?? volume.path, isReplaced };
    });
  const added = declared.filter(({ name }) => !groupKeys.includes(keyOf(name)));
  const hasMoved = last?.engine !== undefined && engine !== undefined && last.engine !== engine;
  return {
    ...own,
    stack: context.labels?.[stackLabel],
    engine,
    stackPrefix,
    groupKeys,
    foreign: data.foreign,
    deleted: data.deleted,
    spent: data.spentEntries.map((entry) => entry.replace(`${own.prefix}-`, "")),
    previous: last?.mounts.map(withOrigin),
    stored,
    orphaned: [...orphaned, ...unlabelledOrphans(data, stackPrefix, group, added)],
    leftEngine: hasMoved ? last.engine : undefined,
  };
}

/** The data of the joiners that have a workload, by their names. */
export function workloadData(
  context: DataContext,
  joiners: readonly PlannedMember[],
): ReadonlyMap<string, InstanceFolders> {
  const { data, names } = context;
  const groups = [...Map.groupBy(joiners, ({ group }) => group).values()];
  const entries = groups.flatMap((members) =>
    members.flatMap(({ id, name, group, engine, container: { workload } }, position) => {
      if (workload === undefined) return [];
      const prefix = `${names.prefix}-${id}`;
      const last = data.lastWorkload(name) ?? data.lastInstance(name);
      const instance = instanceData(context, {
        kind: "workload",
        group,
        index: position + 1,
        engine,
        detached: workload.detachedVolumes,
        declared: ownMounts(names.prefix, id, workload),
        last,
        prefix,
        scratch: scratchFolders(workload),
        carried: (last?.mounts ?? []).filter((mount) => mount.name.startsWith(`${prefix}-`)),
        copied: data.unnamedIn(name).map(({ path }) => path),
      });
      return [[name, instance] as const];
    }),
  );
  return new Map(entries);
}

/**
 * The volumes that the user has created for a group that is gone, and whose names differ from that of a new, empty volume
 * only in the group. Nothing else is known about them.
 */
function unlabelledOrphans(
  data: StackData,
  start: string,
  group: string,
  declared: readonly Mount[],
): OrphanedVolume[] {
  const unknown = data.stored.filter(
    ({ name, labels }) =>
      name.startsWith(start) &&
      !(stackLabel in labels) &&
      !data.groupVolumes.some((volume) => volume.name === name),
  );
  return declared
    .filter(({ name }) => name.startsWith(`${start}${group}-`) && !data.exists(name))
    .flatMap(({ name: newName, path }) => {
      const end = newName.slice(start.length + group.length);
      return unknown
        .filter(({ name }) => name.endsWith(end))
        .map(({ name }) => ({
          name,
          group: name.slice(start.length, -end.length),
          path,
          isMounted: false,
          isReplaced: true,
        }));
    });
}
