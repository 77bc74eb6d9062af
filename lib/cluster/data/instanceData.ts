/** Collects what the state and the engines know about the data of one container, for `dataGuard.ts` to check. */
import { hostPathOf, isHostFolder, isSameFolder, type Mount } from "../../docker/mounts.ts";
import { pathLabel, stackLabel } from "../../naming/labels.ts";
import type { Names } from "../../naming/names.ts";
import { ownMounts } from "../containers/volumes.ts";
import type { PlannedMember } from "../plan/agents.ts";
import { type InstanceData, type OrphanedVolume, wasMountedAt } from "./dataGuard.ts";
import type { GroupVolume, KnownVolume, StackGroups } from "./groupVolumes.ts";
import type { LastContainer, StackData } from "./stackData.ts";

interface DataContext {
  readonly data: StackData;
  readonly names: Pick<Names, "prefix">;
  readonly settings: {
    readonly groups: readonly (StackGroups["groups"][number] & { readonly count: number })[];
  };
}

/** An app instance, or a member with a workload. */
interface Instance extends Pick<
  InstanceData,
  "kind" | "group" | "detached" | "declared" | "volumesOfOthers"
> {
  /** In its group, from 1. */
  readonly index: number;
  /** Undefined if the stack has only one. */
  readonly engine: string | undefined;
  readonly last: LastContainer | undefined;
  /** Returns the volume that it gets for the folder of a removed group's volume, although no setting says so. Default: none. */
  readonly impliedSuccessorOf?: (volume: GroupVolume<KnownVolume>) => Mount | undefined;
}

export function instanceData(context: DataContext, instance: Instance): InstanceData {
  const { data, settings } = context;
  const { index, engine, last, impliedSuccessorOf, ...own } = instance;
  const { kind, group, declared } = own;
  const volumes = data.groupVolumes.filter((volume) => [0, index].includes(volume.index ?? index));
  const otherEngineWith = (volume: string) => {
    const engines = data.stored
      .filter(({ name }) => name === volume)
      .map((copy) => copy.engine?.name);
    return engines.includes(engine) ? undefined : engines[0];
  };
  const stored = volumes
    .filter((volume) => volume.group === group && volume.index !== undefined)
    .map(({ name, labels }) => ({
      name,
      path: labels[pathLabel],
      isOfUser: !(stackLabel in labels),
      otherEngine: otherEngineWith(name),
    }));
  // The state has what the engine reports, too. A Linux host may really have such a folder.
  const written = [...declared.map(({ name }) => name), ...Object.keys(own.detached)];
  const asDeclared = (name: string) =>
    written.some((other) => isSameFolder(other, name)) ? name : hostPathOf(name);
  // A workload gets no volume by itself for a folder of its image.
  const withOrigin = (mount: Mount) => ({
    ...mount,
    name: asDeclared(mount.name),
    isDeclared:
      kind === "workload" || isHostFolder(mount) || data.recorded(mount.name) !== undefined,
  });
  const inUse = settings.groups.filter(
    ({ count, app, workload }) => count > 0 && (app ?? workload),
  );
  const orphaned = volumes
    .filter((volume) => !inUse.some(({ name }) => name === volume.group))
    .map((volume): OrphanedVolume => {
      const successor =
        declared.find(({ path }) => wasMountedAt(volume, path)) ?? impliedSuccessorOf?.(volume);
      const isReplaced = successor !== undefined && !data.exists(successor.name);
      return { ...volume, path: successor?.path ?? volume.path, isReplaced };
    });
  const hasMoved = last?.engine !== undefined && engine !== undefined && last.engine !== engine;
  return {
    ...own,
    previous: last?.mounts.map(withOrigin),
    stored,
    orphaned: [...orphaned, ...unlabelledOrphans(context, group, declared)],
    leftEngine: hasMoved ? last.engine : undefined,
  };
}

/** The data of the joiners that have a workload. */
export function workloadData(
  context: DataContext,
  joiners: readonly PlannedMember[],
): InstanceData[] {
  const { data, names } = context;
  return [...Map.groupBy(joiners, ({ group }) => group).values()].flatMap((members) =>
    members.flatMap(({ id, name, group, engine, container: { workload } }, position) =>
      workload === undefined
        ? []
        : instanceData(context, {
            kind: "workload",
            group,
            index: position + 1,
            engine,
            detached: workload.detachedVolumes,
            declared: ownMounts(names.prefix, id, workload),
            last: data.lastWorkload(name) ?? data.lastInstance(name),
          }),
    ),
  );
}

/**
 * The volumes that the user has created for a group that is gone, and whose names differ from that of a new, empty volume
 * only in the group. Nothing else is known about them.
 */
function unlabelledOrphans(
  { names, data }: DataContext,
  group: string,
  declared: readonly Mount[],
): OrphanedVolume[] {
  const start = `${names.prefix}-`;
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
