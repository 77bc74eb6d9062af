/** The volumes of an app's instances, and what the data guard needs to know about them. */
import { type DeclaredMount, ownMounts } from "../../cluster/containers/volumes.ts";
import { type InstanceFolders, previewedLosses } from "../../cluster/data/imageFolders.ts";
import { instanceData } from "../../cluster/data/instanceData.ts";
import type { PlacedMember } from "../../cluster/plan/members.ts";
import { engineNamed } from "../../docker/engine.ts";
import { dataAmong, isHostFolder, type Mount, scratchIn } from "../../docker/mounts.ts";
import { appLabel, groupLabel, scratchLabel } from "../../naming/labels.ts";
import { hostFoldersOf, sharedVolumesOf } from "../../settings/apps/mounts.ts";
import { scratchFolders } from "../../settings/program/volumes.ts";
import type { InstanceData } from "../../cluster/data/dataGuard.ts";
import { entryOf } from "../../cluster/data/detachedVolumes.ts";
import type { GroupVolume, KnownVolume } from "../../cluster/data/groupVolumes.ts";
import { imageVolumeName, sharedVolumeIds } from "../../naming/volumes.ts";
import type { AppContext } from "./context.ts";
import type { GroupApp } from "./groupApps.ts";
import { imageRefOf } from "./images.ts";
import { unchangedContainer, withSameSettings } from "./instanceSpec.ts";

/**
 * The volumes that all instances of a group share. A volume that the first instance already has keeps its name,
 * and so its data.
 */
export function sharedMounts(context: AppContext, { app, instances }: GroupApp): DeclaredMount[] {
  const { names, nameOf, data } = context;
  const own = sharedVolumesOf(app).filter(({ owner }) => owner === undefined);
  return own.map(({ key, path }) => {
    const [sharedName, firstInstanceName] = sharedVolumeIds(instances[0]!, key);
    const exists = (volume: string) => data.exists(`${names.prefix}-${volume}`);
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

/** The names of the volumes that the apps declare. */
export function declaredVolumes(context: AppContext): string[] {
  const mounts = context.apps.flatMap((groupApp) => [
    ...sharedMounts(context, groupApp),
    ...groupApp.instances.flatMap(({ id }) => ownMounts(context.names.prefix, id, groupApp.app)),
  ]);
  return mounts.map(({ name }) => name);
}

export function appInstanceData(
  context: AppContext,
  groupApp: GroupApp,
  instance: PlacedMember,
): InstanceFolders {
  const { names, data, appState, recordedApps } = context;
  const { group, app } = groupApp;
  const { id, name, engine } = instance;
  const recorded = recordedApps.apps.get(name);
  const ofState = recorded?.volumes ?? [];
  const unnamed = data
    .unnamedIn(recorded?.container)
    .filter(({ path }) => !ofState.some((mount) => mount.path === path));
  const served = data.lastWorkload(name) ?? appState.releasedContainer(name);
  const last = served && { ...served, mounts: [...served.mounts, ...unnamed] };
  const unchanged = unchangedContainer(context, groupApp, instance);
  return instanceData(context, {
    kind: "app",
    group,
    index: groupApp.instances.indexOf(instance) + 1,
    engine,
    detached: app.detachedVolumes,
    declared: [
      ...sharedMounts(context, groupApp),
      ...borrowedMounts(context, groupApp),
      ...ownMounts(names.prefix, id, app),
      ...hostFoldersOf(app).map(({ path, source }) => ({ path, name: source })),
    ],
    last,
    prefix: `${names.prefix}-${id}`,
    // No container is replaced just to take a volume from it.
    scratch: unchanged ? scratchIn(unchanged.labels.get(scratchLabel)) : scratchFolders(app),
    carried: [...ofState, ...unnamed, ...(data.lastWorkload(name)?.mounts ?? [])],
    volumesOfOthers: volumesOfOthers(context, groupApp),
    impliedSuccessorOf: (volume) => successorFromSameImage(context, groupApp, instance, volume),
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
  const { names, recordedApps, data } = context;
  if (!isMounted || path === undefined || data.recorded(name)) return undefined;
  const previous = [...recordedApps.apps.values()].find(
    ({ labels }) => labels.get(groupLabel) === group,
  );
  if (previous?.labels.get(appLabel) !== imageRefOf(context, { group, app })) return undefined;
  return { path, name: imageVolumeName(`${names.prefix}-${id}`, path) };
}

/** The data of the instances whose settings change. `detachedVolumes` and the volumes may change without them. */
export function changedInstanceData(context: AppContext): InstanceData[] {
  return context.apps.flatMap((app) =>
    app.instances
      .filter(
        (instance) =>
          withSameSettings(context, app, instance) === undefined ||
          Object.keys(app.app.detachedVolumes).length > 0 ||
          context.data.deleted.length > 0,
      )
      .map((instance) => appInstanceData(context, app, instance)),
  );
}

/**
 * Warns of an app that gets more instances, although each has volumes of its own. A workload gets no such warning: its
 * members are peers that expect to keep their own data.
 */
export function splitDataWarnings(context: AppContext): string[] {
  return context.apps.flatMap((groupApp) => {
    const instances = groupApp.instances.map((instance) =>
      appInstanceData(context, groupApp, instance),
    );
    const first = instances[0]!;
    // After a destroy, the instances only return to their volumes.
    const isAdded = ({ previous, stored }: InstanceData) =>
      previous === undefined &&
      (first.previous !== undefined || stored.every(({ name }) => entryOf(name, first).isShared));
    if (!instances.slice(1).some(isAdded)) return [];
    // Only the last container shows the volumes for the folders of the image.
    const ofImage = (first.previous ?? []).filter(
      ({ path, isDeclared }) => !isDeclared && !first.declared.some((mount) => mount.path === path),
    );
    const shared = Object.values(groupApp.app.sharedVolumes);
    const own = dataAmong([...first.declared, ...ofImage]).filter(
      (mount) => !isHostFolder(mount) && !shared.includes(mount.path),
    );
    if (own.length === 0) return [];
    return (
      `groups.${first.group}.count rises to ${instances.length}, and each instance has its own ${own.map(({ path }) => path).join(", ")}: ` +
      "none sees what another writes there. If they need the same files, such as uploads, use sharedVolumes instead of volumes."
    );
  });
}

/** The {@link previewedLosses} of all instances. */
export async function previewedAppLosses(context: AppContext): Promise<string[]> {
  const losses = context.apps.flatMap((app) =>
    app.instances.map((instance) =>
      previewedLosses(
        engineNamed(context.engines, instance.engine),
        imageRefOf(context, app),
        appInstanceData(context, app, instance),
      ),
    ),
  );
  return (await Promise.all(losses)).flat();
}
