/**
 * The folders that an image declares with VOLUME. Docker would create a new, empty volume there for each container, so
 * each instance gets a named volume instead, which its successive containers use.
 */
import { imageVolumePaths } from "../cluster/data/imageFolders.ts";
import { ignoreEngineError } from "../docker/api.ts";
import { type Engine, runDocker } from "../docker/engine.ts";
import { agentsAmong } from "../docker/found.ts";
import { findContainers, inspect, listOwnContainers } from "../docker/inventory.ts";
import { isAnonymous, isTemporary, type Mount } from "../docker/mounts.ts";
import { createVolume, stopContainer } from "../docker/requests.ts";
import { destroyCommand, upCommand } from "../host/advice.ts";
import { UserError } from "../host/errors.ts";
import { appRole, groupLabel, type Labels, memberLabel, roleLabel } from "../naming/labels.ts";
import {
  dataLosses,
  entryOf,
  type InstanceData,
  leftBehindWarnings,
} from "../cluster/data/dataGuard.ts";
import { imageVolumeName } from "../cluster/data/groupVolumes.ts";
import { laterRefusals } from "../cluster/data/laterRefusals.ts";
import type { RecordedInstance } from "./recorded.ts";

interface DataFolders {
  readonly mounts: readonly Mount[];
  /** The data that the instance would start without; see {@link dataLosses}. */
  readonly losses: readonly string[];
  readonly warnings: readonly string[];
}

/**
 * The volumes for the folders that the app's settings do not name.
 *
 * @param image the image's ID.
 * @param prefix the name prefix of the instance's volumes.
 * @param recordedInstance the instance's container in the state.
 */
export async function dataFolders(
  engine: Engine,
  image: string,
  instance: InstanceData,
  prefix: string,
  recordedInstance: RecordedInstance | undefined,
): Promise<DataFolders> {
  const { declared, detached, previous: served } = instance;
  const folders = await imageVolumePaths(engine, image);
  const recorded = [...(recordedInstance?.volumes ?? [])].map(([path, name]) => ({ path, name }));
  // A container that predates these named volumes has anonymous volumes, which are not in the state.
  const mounted =
    recordedInstance &&
    (await volumesOf(engine, recordedInstance.container).catch(ignoreEngineError));
  const unnamed = (mounted ?? [])
    .filter(([path, name]) => isAnonymous(name) && !recordedInstance?.volumes.has(path))
    .map(([path, name]) => ({ path, name, isDeclared: false }));
  const previous = served && [...served, ...unnamed];
  const isAbandoned = ({ path, name }: Mount) =>
    detached[entryOf(name, instance).key] === path || declared.some((mount) => mount.name === name);
  const continued = [...recorded, ...unnamed].filter((mount) => !isAbandoned(mount));
  // Another image may keep its data elsewhere: it must not start without the data that is there.
  const isOfImage = ({ path, name }: Mount) => !folders || name === imageVolumeName(prefix, path);
  const paths = new Set([
    ...(folders ?? []),
    ...continued.filter(isOfImage).map(({ path }) => path),
  ]);
  const mounts = [...paths]
    .filter((path) => !isTemporary(path) && !declared.some((mount) => mount.path === path))
    .sort()
    .map((path) => {
      const name = continued.find((mount) => mount.path === path)?.name;
      return { path, name: name ?? imageVolumeName(prefix, path) };
    });
  const losses = folders ? dataLosses({ ...instance, previous }, { folders, mounts }) : [];
  const unlisted = mounts.filter(
    ({ path, name }) =>
      folders?.includes(path) && name !== imageVolumeName(prefix, path) && !isAnonymous(name),
  );
  return {
    mounts,
    losses,
    warnings: [
      ...unlisted.map((mount) => unlistedWarning(mount, instance)),
      ...leftBehindWarnings(instance, mounts),
      ...(folders ? laterRefusals(instance, { folders, mounts }) : []),
    ],
  };
}

function unlistedWarning({ path, name }: Mount, instance: InstanceData): string {
  const { group } = instance;
  const { key, isShared } = entryOf(name, instance);
  return (
    `groups.${group}.app.${isShared ? "sharedVolumes" : "volumes"} does not have ${path} any more, where the image keeps its data. ` +
    `The app still uses the volume ${name}, but could not find it after ${destroyCommand()}; set it again, under the name ${key}.`
  );
}

/**
 * Copies the data in anonymous volumes into the named volumes that the instances get next time. Containers that predate
 * the named volumes still use anonymous ones, which Docker deletes with the container.
 */
export async function migrateAnonymousVolumes(engine: Engine, labels: Labels): Promise<void> {
  const containers = await listOwnContainers(engine, labels);
  const instances = containers.filter(
    ({ labels }) => labels[roleLabel] === appRole && labels[memberLabel] !== undefined,
  );
  // Of two containers of an instance the one that runs has the newer data.
  for (const instance of instances.toSorted((a, b) => Number(a.isRunning) - Number(b.isRunning))) {
    // An engine that does not answer must not look like an instance without data.
    const unnamed = (await volumesOf(engine, instance.id)).filter(
      ([path, name]) => isAnonymous(name) && !isTemporary(path),
    );
    if (unnamed.length === 0) continue;
    const [agent] = agentsAmong(containers);
    if (agent === undefined) {
      throw new UserError(
        `The data of ${instance.name} is in a volume that the engine deletes with it, and nothing is there that could copy it; run ` +
          `${upCommand()} first. If the stack's state is lost, save the data with ` +
          `\`docker cp ${instance.name}:${unnamed[0]![0]} FOLDER\`, and remove the container with \`docker rm --force ${instance.name}\`.`,
      );
    }
    const { Image } = await inspect(engine, agent.id);
    await stopContainer(engine, instance.id, migrationTimeout);
    for (const [path, from] of unnamed) {
      const name = imageVolumeName(instance.labels[memberLabel]!, path);
      // Where a newer container has that volume, it has the newer data.
      if ((await findContainers(engine, { volume: [name] })).length > 0) continue;
      await createVolume(engine, name, { ...labels, [groupLabel]: instance.labels[groupLabel]! });
      const mounts = [`--volume=${from}:/from:ro`, `--volume=${name}:/to`];
      const options = ["--rm", "--user=0", "--network=none", "--entrypoint=sh", ...mounts];
      const copy = "find /to -mindepth 1 -maxdepth 1 -exec rm -rf {} \\; && cp -a /from/. /to";
      await runDocker(engine, ["run", ...options, Image, "-c", copy], migrationTimeout * 1000);
    }
  }
}

/** Timeout in seconds for stopping an app, and for copying its data. */
const migrationTimeout = 86_400;

/** The volume mounts of a container, as pairs of path and volume name. */
async function volumesOf(engine: Engine, container: string): Promise<[string, string][]> {
  const { Mounts } = await inspect(engine, container);
  return Mounts.flatMap(({ Destination, Name }) =>
    Name === undefined ? [] : [[Destination, Name]],
  );
}
