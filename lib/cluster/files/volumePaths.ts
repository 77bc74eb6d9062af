/** Reads, writes and removes single files in the volumes of a container, whether or not it runs. */
import { basename, dirname, join, relative } from "node:path/posix";
import { extract, type Header } from "tar-stream";
import { EngineError } from "../../docker/api.ts";
import { type ArchivedFile, filesOfArchive, getArchive, putFiles } from "../../docker/archive.ts";
import type { Engine } from "../../docker/engine.ts";
import { agentsAmong, type FoundContainer } from "../../docker/found.ts";
import { inspect } from "../../docker/inventory.ts";
import { awaitExitCode, startContainer, withContainer } from "../../docker/requests.ts";
import { type Labels, roleLabel, workloadLabel } from "../../naming/labels.ts";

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
  const archive = await readPath(engine, container, path);
  if (archive === undefined) return undefined;
  const entries = extract();
  entries.end(archive);
  const headers: Header[] = [];
  for await (const entry of entries) {
    headers.push(entry.header);
    entry.resume();
  }
  if (headers[0]?.type !== "directory") return undefined;
  return headers.flatMap(({ type, name }) =>
    type === "directory" ? [] : join(dirname(path), name),
  );
}

/** @param files with absolute paths. */
export async function writeFiles(
  engine: Engine,
  container: string,
  files: readonly ArchivedFile[],
): Promise<void> {
  const entries = files.map((file) => ({ ...file, path: file.path.slice(1) }));
  if (entries.length > 0) await putFiles(engine, container, entries);
}

/**
 * @param paths in a container with these volumes.
 * @param toolImage an image with `rm`: the engine's API cannot remove a file.
 */
export async function removeFiles(
  engine: Engine,
  paths: readonly string[],
  volumes: MountedVolumes,
  toolImage: string,
  labels: Labels,
): Promise<void> {
  const places = paths.flatMap((path) => volumePathOf(path, volumes) ?? []);
  if (places.length === 0) return;
  // Not at the app's paths, where a volume could hide `rm`, and without its host folders, to which a link could lead.
  const names = new Set(places.map(({ volume }) => volume));
  const targets = places.map(({ volume, path }) => `/volumes/${volume}/${path}`);
  const remover = {
    Image: toolImage,
    Entrypoint: ["rm", "-f", "--", ...targets],
    User: "0",
    Labels: { ...labels, [roleLabel]: "writer" },
    HostConfig: {
      NetworkMode: "none",
      Binds: [...names].map((name) => `${name}:/volumes/${name}`),
    },
  };
  const code = await withContainer(engine, remover, async (id) => {
    await startContainer(engine, id);
    return await awaitExitCode(engine, id);
  });
  if (code !== 0) {
    throw new Error(
      `Files could not be removed from ${[...names].join(", ")}: rm exited with code ${code}.`,
    );
  }
}

/**
 * The image of an agent without a workload, for {@link removeFiles}. Every engine with an app has the app's member.
 */
export async function toolImageAmong(
  engine: Engine,
  containers: readonly FoundContainer[],
): Promise<string> {
  const agent = agentsAmong(containers).find(({ labels }) => !(workloadLabel in labels))!;
  return (await inspect(engine, agent.id)).Image;
}
