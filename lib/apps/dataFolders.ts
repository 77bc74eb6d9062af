/**
 * The folders in which an image keeps data, by its instruction VOLUME. The engine makes a new volume for each container
 * there, which is empty. So each instance has one of its own instead, which its containers use one after the other.
 */
import { agentsAmong } from "../docker/found.ts";
import { findImage, unknownIfRefused } from "../docker/images/pull.ts";
import { findContainers, inspect, listOwnContainers } from "../docker/inventory.ts";
import { createVolume, stopContainer } from "../docker/requests.ts";
import { destroyCommand, upCommand } from "../host/advice.ts";
import { UserError } from "../host/errors.ts";
import { docker } from "../host/run.ts";
import { appRole, type Labels, memberLabel, roleLabel } from "../naming/labels.ts";
import { dataLosses, entryOf, type InstanceData, type Mount } from "./dataGuard.ts";
import { isAnonymous, isTemporary } from "./instances.ts";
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
 * @param image its ID.
 * @param prefix what the names of the instance's volumes begin with.
 * @param former the instance's container in the state.
 */
export async function dataFolders(
  image: string,
  instance: InstanceData,
  prefix: string,
  former: RecordedInstance | undefined,
): Promise<DataFolders> {
  const { declared, detached, previous: served } = instance;
  const folders = await keptFolders(image);
  const recorded = [...(former?.volumes ?? [])].map(([path, name]) => ({ path, name }));
  // A container from before instances had volumes for these folders has some that only the engine knows of.
  const mounted = former && (await volumesOf(former.container).catch(unknownIfRefused));
  const unnamed = (mounted ?? [])
    .filter(([path, name]) => isAnonymous(name) && !former?.volumes.has(path))
    .map(([path, name]) => ({ path, name, isDeclared: false }));
  const previous = served && [...served, ...unnamed];
  const isGivenUp = ({ path, name }: Mount) =>
    detached[entryOf(name, instance.group).key] === path ||
    declared.some((mount) => mount.name === name);
  const continued = [...recorded, ...unnamed].filter((mount) => !isGivenUp(mount));
  // Another image may keep its data elsewhere: it must not start without the data that is there.
  const isOfImage = ({ path, name }: Mount) => !folders || name === volumeOf(prefix, path);
  const paths = new Set([
    ...(folders ?? []),
    ...continued.filter(isOfImage).map(({ path }) => path),
  ]);
  const mounts = [...paths]
    .filter((path) => !isTemporary(path) && !declared.some((mount) => mount.path === path))
    .sort()
    .map((path) => {
      const name = continued.find((mount) => mount.path === path)?.name;
      return { path, name: name ?? volumeOf(prefix, path) };
    });
  const losses = folders ? dataLosses({ ...instance, previous }, { folders, mounts }) : [];
  const unlisted = mounts.filter(
    ({ path, name }) =>
      folders?.includes(path) && name !== volumeOf(prefix, path) && !isAnonymous(name),
  );
  return {
    mounts,
    losses,
    warnings: unlisted.map((mount) => unlistedWarning(mount, instance.group)),
  };
}

function unlistedWarning({ path, name }: Mount, group: string): string {
  const { key, isShared } = entryOf(name, group);
  return (
    `groups.${group}.app.${isShared ? "sharedVolumes" : "volumes"} does not have ${path} any more, where the image keeps its data. ` +
    `The app still uses the volume ${name}, but could not find it after ${destroyCommand()}; set it again, under the name ${key}.`
  );
}

/** The folders in which an image keeps data; undefined if the engine does not have it. */
export async function keptFolders(image: string): Promise<string[] | undefined> {
  const found = await findImage(image).catch(unknownIfRefused);
  return found && Object.keys(found.Config.Volumes ?? {}).filter((path) => !isTemporary(path));
}

function volumeOf(prefix: string, path: string): string {
  return `${prefix}${path.replaceAll(/[^a-zA-Z0-9]+/g, "-")}`;
}

/**
 * Copies the data that is in volumes with names of the engine into those that the instances get the next time. Containers from
 * before instances had volumes for such folders go on with them, and the engine deletes them with the container.
 */
export async function keepUnnamedData(labels: Labels): Promise<void> {
  const own = await listOwnContainers(labels);
  const instances = own.filter(
    ({ labels }) => labels[roleLabel] === appRole && labels[memberLabel] !== undefined,
  );
  // Of two containers of an instance the one that runs has the newer data.
  for (const one of instances.toSorted((a, b) => Number(a.isRunning) - Number(b.isRunning))) {
    // An engine that does not answer must not look like an instance without data.
    const unnamed = (await volumesOf(one.id)).filter(
      ([path, name]) => isAnonymous(name) && !isTemporary(path),
    );
    if (unnamed.length === 0) continue;
    const [agent] = agentsAmong(own);
    if (agent === undefined) {
      throw new UserError(
        `The data of ${one.name} is in a volume that the engine deletes with it, and nothing is there that could copy it; run ` +
          `${upCommand()} first. If the stack's state is lost, save the data with ` +
          `\`docker cp ${one.name}:${unnamed[0]![0]} FOLDER\`, and remove the container with \`docker rm --force ${one.name}\`.`,
      );
    }
    const { Image } = await inspect(agent.id);
    await stopContainer(one.id, longest);
    for (const [path, from] of unnamed) {
      const name = volumeOf(one.labels[memberLabel]!, path);
      // Where a newer container has that volume, it has the newer data.
      if ((await findContainers({ volume: [name] })).length > 0) continue;
      await createVolume(name, labels);
      const mounts = [`--volume=${from}:/from:ro`, `--volume=${name}:/to`];
      const options = ["--rm", "--user=0", "--network=none", "--entrypoint=sh", ...mounts];
      const copy = "find /to -mindepth 1 -maxdepth 1 -exec rm -rf {} \\; && cp -a /from/. /to";
      await docker(["run", ...options, Image, "-c", copy], longest * 1000);
    }
  }
}

/** Seconds that an app may take for its end, and its data for the way. */
const longest = 86_400;

/** The folders of a container that are volumes, and the names of these. */
async function volumesOf(container: string): Promise<[string, string][]> {
  const { Mounts } = await inspect(container);
  return Mounts.flatMap(({ Destination, Name }) =>
    Name === undefined ? [] : [[Destination, Name]],
  );
}
