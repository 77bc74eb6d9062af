/** Collects what the state and the engines know about an instance's data, for `lib/cluster/data/dataGuard.ts` to check. */
import type { PlacedMember } from "../../cluster/plan/members.ts";
import type { Mount } from "../../docker/mounts.ts";
import { appLabel, groupLabel, pathLabel, stackLabel } from "../../naming/labels.ts";
import { joinerId } from "../../naming/names.ts";
import { hostFoldersOf, sharedVolumesOf } from "../../settings/apps/mounts.ts";
import {
  dataLosses,
  type InstanceData,
  leftBehindWarnings,
  type OrphanedVolume,
  wasMountedAt,
} from "../../cluster/data/dataGuard.ts";
import {
  type GroupVolume,
  imageVolumeName,
  type KnownVolume,
} from "../../cluster/data/groupVolumes.ts";
import type { AppContext } from "./context.ts";
import type { GroupApp } from "./groupApps.ts";
import { imageRefOf } from "./images.ts";
import { withSameSettings } from "./instanceSpec.ts";

/** A volume that the settings of an instance name. */
export interface DeclaredMount extends Mount {
  /** Its key in the setting. */
  readonly key: string;
  /** The name of its resource. */
  readonly resource: string;
}

/**
 * The volumes that all instances of a group share. A volume that used to belong to the first instance keeps its name,
 * and so its data.
 */
export function sharedMounts(
  context: AppContext,
  { group, app, instances }: GroupApp,
): DeclaredMount[] {
  const { names, nameOf, appState } = context;
  const own = sharedVolumesOf(app).filter(({ owner }) => owner === undefined);
  return own.map(({ key, path }) => {
    const [sharedName, firstInstanceName] = [
      `${joinerId(group, 0)}-${key}`,
      `${instances[0]!.id}-${key}`,
    ];
    const exists = (volume: string) => appState.volumes.exists(`${names.prefix}-${volume}`);
    return !exists(sharedName) && exists(firstInstanceName) && !Object.hasOwn(app.volumes, key)
      ? { key, path, name: `${names.prefix}-${firstInstanceName}`, resource: firstInstanceName }
      : { key, path, name: `${names.prefix}-${sharedName}`, resource: nameOf(sharedName) };
  });
}

/** The names of the other groups' shared volumes, by the key with which an app mounts them: `web/uploads`. */
function volumesOfOthers(context: AppContext, { group }: GroupApp): ReadonlyMap<string, string> {
  const others = context.apps.filter((other) => other.group !== group);
  return new Map(
    others.flatMap((other) =>
      sharedMounts(context, other).map(({ key, name }) => [`${other.group}/${key}`, name] as const),
    ),
  );
}

/** The shared volumes of other groups that an app mounts. */
export function borrowedMounts(context: AppContext, groupApp: GroupApp): Mount[] {
  const volumes = volumesOfOthers(context, groupApp);
  return sharedVolumesOf(groupApp.app)
    .filter(({ owner }) => owner !== undefined)
    .map(({ key, path }) => ({ path, name: volumes.get(key)! }));
}

/** The volumes that the containers of one instance use one after the other. */
export function ownMounts(
  { names }: AppContext,
  { app }: GroupApp,
  { id }: PlacedMember,
): DeclaredMount[] {
  return Object.entries(app.volumes).map(([key, path]) => {
    return { key, path, name: `${names.prefix}-${id}-${key}`, resource: `${id}-${key}` };
  });
}

export function instanceData(
  context: AppContext,
  groupApp: GroupApp,
  instance: PlacedMember,
): InstanceData {
  const { labels, settings, nameOf, apps, appState } = context;
  const { group, app } = groupApp;
  const declared = [
    ...sharedMounts(context, groupApp),
    ...borrowedMounts(context, groupApp),
    ...ownMounts(context, groupApp, instance),
    ...hostFoldersOf(app).map(({ path, source }) => ({ path, name: source })),
  ];
  const index = groupApp.instances.indexOf(instance) + 1;
  const all = appState.groupVolumes({
    labels,
    groups: settings.groups,
    resourcePrefix: nameOf(""),
  });
  const volumes = all.filter((volume) => [0, index].includes(volume.index ?? index));
  const stored = volumes
    .filter((volume) => volume.group === group && volume.index !== undefined)
    .map(({ name, labels }) => ({ name, path: labels[pathLabel] }));
  const released = appState.releasedContainer(instance.name);
  const withOrigin = (mount: Mount) => ({
    ...mount,
    isDeclared: appState.volumes.recorded(mount.name) !== undefined,
  });
  const orphaned = volumes
    .filter((volume) => !apps.some((other) => other.group === volume.group))
    .map((volume): OrphanedVolume => {
      const successor =
        declared.find(({ path }) => wasMountedAt(volume, path)) ??
        successorFromSameImage(context, groupApp, instance, volume);
      const isReplaced = successor !== undefined && !appState.volumes.exists(successor.name);
      return { ...volume, path: successor?.path ?? volume.path, isReplaced };
    });
  const hasMoved =
    released?.engine !== undefined &&
    instance.engine !== undefined &&
    released.engine !== instance.engine;
  return {
    group,
    detached: app.detachedVolumes,
    declared,
    previous: released?.mounts.map(withOrigin),
    stored,
    orphaned: [...orphaned, ...unlabelledOrphans(context, group, declared, all)],
    volumesOfOthers: volumesOfOthers(context, groupApp),
    leftEngine: hasMoved ? released.engine : undefined,
  };
}

/**
 * The volumes that the user has created for a group that is gone, and whose names differ from that of a new, empty volume
 * only in the group. Nothing else is known about them.
 *
 * @param known the volumes whose groups are known.
 */
function unlabelledOrphans(
  { names, appState }: AppContext,
  group: string,
  declared: readonly Mount[],
  known: readonly GroupVolume<KnownVolume>[],
): OrphanedVolume[] {
  const start = `${names.prefix}-`;
  const unknown = (appState.volumes.stored ?? []).filter(
    ({ name, labels }) =>
      name.startsWith(start) &&
      !(stackLabel in labels) &&
      !known.some((volume) => volume.name === name),
  );
  return declared
    .filter(({ name }) => name.startsWith(`${start}${group}-`) && !appState.volumes.exists(name))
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

/**
 * The volume that an instance gets for the folder of a removed group's volume, if both run the same image and that
 * declares the folder. A renamed group is then refused before its image is built or pulled, and so by a preview too.
 */
function successorFromSameImage(
  context: AppContext,
  { app }: GroupApp,
  { id }: PlacedMember,
  { name, group, path, isMounted }: GroupVolume<KnownVolume>,
): Mount | undefined {
  const { names, recordedApps, appState } = context;
  if (!isMounted || path === undefined || appState.volumes.recorded(name)) return undefined;
  const previous = [...recordedApps.apps.values()].find(
    ({ labels }) => labels.get(groupLabel) === group,
  );
  if (previous?.labels.get(appLabel) !== imageRefOf(context, { group, app })) return undefined;
  return { path, name: imageVolumeName(`${names.prefix}-${id}`, path) };
}

/** The cases in which the settings would start an app without its data, and those in which they may. */
export function checkData(context: AppContext): { losses: string[]; warnings: string[] } {
  const instances = context.apps.flatMap((app) =>
    app.instances
      .filter((instance) => withSameSettings(context, app, instance) === undefined)
      .map((instance) => instanceData(context, app, instance)),
  );
  return {
    losses: [...new Set(instances.flatMap((instance) => dataLosses(instance)))],
    warnings: [...new Set(instances.flatMap((instance) => leftBehindWarnings(instance)))],
  };
}
