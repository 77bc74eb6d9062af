/** Reads and removes single files in the volumes of a container, whether or not it runs. */
import { basename, dirname, join, relative } from "node:path/posix";
import { EngineError } from "../../docker/api.ts";
import { type ArchivedFile, filesOfArchive, getArchive, unpack } from "../../docker/archive.ts";
import type { Engine } from "../../docker/engine.ts";
import { agentsAmong } from "../../docker/found.ts";
import { inspect, listOwnContainers } from "../../docker/inventory.ts";
import { runContainer } from "../../docker/temporary.ts";
import { type Labels, workloadLabel } from "../../naming/labels.ts";
import { quoted } from "../../output/printable.ts";

/** The names of a container's volumes, by their paths in it. */
export type MountedVolumes = Readonly<Record<string, string>>;

/** A place that is the same for all containers, wherever they mount the volume. */
export interface VolumePath {
  readonly volume: string;
  /** Relative to the volume's root. */
  readonly path: string;
}

/** Undefined if the path of a container is in none of its volumes. Of nested volumes the inner one counts. */
export function volumePathOf(path: string, volumes: MountedVolumes): VolumePath | undefined {
  return Object.entries(volumes)
    .map(([folder, volume]) => ({ volume, path: relative(folder, path) }))
    .filter((place) => !/^(\.\.(\/|$)|$)/.test(place.path))
    .sort((a, b) => a.path.length - b.path.length)[0];
}

/** What is at a path, as a tar archive; undefined if there is nothing. */
export async function readPath(
  engine: Engine,
  container: string,
  path: string,
): Promise<Buffer | undefined> {
  try {
    return await getArchive(engine, container, path);
  } catch (error) {
    // The engine reports a file in place of a parent folder as an error of its own.
    if (error instanceof EngineError && error.reason.includes("not a directory")) return undefined;
    throw error;
  }
}

/** Undefined if there is no regular file at the path. */
export async function readFile(
  engine: Engine,
  container: string,
  path: string,
): Promise<ArchivedFile | undefined> {
  const [file] = await filesOfArchive(await readPath(engine, container, path));
  return file?.path === basename(path) ? file : undefined;
}

/** The paths of all but the folders below a folder; undefined if there is no folder at the path. */
export async function listFolder(
  engine: Engine,
  container: string,
  path: string,
): Promise<string[] | undefined> {
  const entries = await unpack(await readPath(engine, container, path));
  if (entries[0]?.type !== "directory") return undefined;
  return entries.flatMap((entry) =>
    entry.type === "directory" ? [] : join(dirname(path), entry.path),
  );
}

/**
 * @param paths in a container with these volumes.
 * @param toolImage an image with `rm`: the engine's API cannot remove a file. Default: {@link agentImage}.
 */
export async function removeFiles(
  engine: Engine,
  paths: readonly string[],
  volumes: MountedVolumes,
  labels: Labels,
  toolImage?: string,
): Promise<void> {
  const places = paths.flatMap((path) => volumePathOf(path, volumes) ?? []);
  if (places.length === 0) return;
  // Not at the app's paths, where a volume could hide `rm`, and without its host folders, to which a link could lead.
  const names = [...new Set(places.map(({ volume }) => volume))];
  const targets = places.map(({ volume, path }) => `/volumes/${volume}/${path}`);
  const { code, log } = await runContainer(engine, {
    Image: toolImage ?? (await agentImage(engine, labels)),
    Entrypoint: ["rm", "-f", "--", ...targets],
    User: "0",
    Labels: labels,
    HostConfig: { Binds: names.map((name) => `${name}:/volumes/${name}`) },
  });
  if (code !== 0)
    throw new Error(`Files could not be removed from ${names.join(", ")}:\n${quoted(log)}`);
}

/** The image of an agent without a workload. Every engine with an app has the app's member. */
async function agentImage(engine: Engine, labels: Labels): Promise<string> {
  const agents = agentsAmong(await listOwnContainers(engine, labels));
  return (await inspect(engine, agents.find(({ labels }) => !(workloadLabel in labels))!.id)).Image;
}
