/** Reads and writes the files in the volume that has the agents' configuration. */
import { EngineError } from "../../docker/api.ts";
import {
  type ArchiveEntry,
  getArchive,
  type NewFile,
  putFiles,
  unpack,
} from "../../docker/archive.ts";
import type { Engine } from "../../docker/engine.ts";
import { inspect } from "../../docker/inventory.ts";
import { runContainer, type TemporarySpec, withContainer } from "../../docker/temporary.ts";
import { memberProgram, type VolumeNames } from "../../naming/names.ts";
import { agentUser, configFolder, countSuffix, dataFolder } from "../../serf/config.ts";
import { volumeFilesOf } from "../editions/volume.ts";
import { engineMounts } from "./description.ts";

export interface WriterArgs {
  /** Any image that has the folders at which the volumes are mounted. */
  readonly image: string;
  readonly volumes: VolumeNames;
  readonly labels: Readonly<Record<string, string>>;
  /** Whether the balancers' volume is mounted as well. Default: false. */
  readonly hasPrivateVolume?: boolean;
}

function writerSpec({ image, volumes, labels, hasPrivateVolume }: WriterArgs): TemporarySpec {
  const Mounts = engineMounts(volumes, hasPrivateVolume).map((mount) => ({
    ...mount,
    ReadOnly: false,
  }));
  return { Image: image, Labels: labels, HostConfig: { Mounts } };
}

/** Runs `work` with a temporary container that mounts the volumes and is not started. */
export function withWriter<T>(
  engine: Engine,
  args: WriterArgs,
  work: (container: string) => Promise<T>,
): Promise<T> {
  return withContainer(engine, writerSpec(args), work);
}

/** Removes editions from the configuration volume, which the engine's API cannot. One stays while a handler runs in it. */
export async function removeEditions(
  engine: Engine,
  args: WriterArgs,
  names: readonly string[],
): Promise<void> {
  if (names.length === 0) return;
  const Entrypoint = [memberProgram, "remove-editions", ...names];
  const { code, log } = await runContainer(engine, { ...writerSpec(args), Entrypoint, User: "0" });
  if (code !== 0)
    throw new Error(`Previous handlers could not be removed from ${args.volumes.config}: ${log}`);
}

/** Writes files into an agent's configuration volume, which the agent's own container mounts read-only. */
export async function writeAgentFiles(
  engine: Engine,
  agent: string,
  files: Files,
  labels: WriterArgs["labels"],
): Promise<void> {
  const { Config, Mounts } = await inspect(engine, agent);
  const volumeAt = (path: string) => Mounts.find((mount) => mount.Destination === path)!.Name!;
  const volumes = { config: volumeAt(configFolder), data: volumeAt(dataFolder) };
  await withWriter(engine, { image: Config.Image, volumes, labels }, (writer) =>
    writeConfigVolume(engine, writer, files),
  );
}

/** The contents of the files in the configuration volume, by name; see {@link volumeFilesOf}. */
export async function readConfigVolume(
  engine: Engine,
  container: string,
  folder = configFolder,
): Promise<Map<string, string>> {
  return volumeFilesOf(await readConfigEntries(engine, container, folder));
}

/** With paths relative to the configuration volume. */
export async function readConfigEntries(
  engine: Engine,
  container: string,
  folder = configFolder,
): Promise<ArchiveEntry[]> {
  const archive = await getArchive(engine, container, folder);
  if (archive === undefined) throw new EngineError(`${folder} in ${container}`, "not found", 404);
  const files = (await unpack(archive)).filter(({ type }) => type !== "directory");
  return files.map((file) => ({ ...file, path: file.path.replace(/^.*?\//, "") }));
}

type Files = Iterable<readonly [name: string, content: string]>;

/** A workload runs as any user, and reads the files as a member of the group. */
function modeOf(name: string): number {
  // The count is also for a program that has dropped root, and the group with it.
  return name.endsWith(countSuffix) ? 0o444 : 0o440;
}

/**
 * The files that have to be written. A file is missing for a moment when the engine writes it, and a handler that runs
 * `serf` just then would have no token. A file with another mode is outdated too, since workloads cannot read it.
 */
export function outdatedFiles(files: Files, entries: readonly ArchiveEntry[]): Files {
  const readable = entries.filter(({ path, mode = 0 }) => (mode & 0o777) === modeOf(path));
  const present = new Map(readable.map(({ path, content }) => [path, content]));
  return [...files].filter(([name, content]) => present.get(name)?.toString() !== content);
}

/** Writes files into the configuration volume, readable by the agents only. */
export function writeConfigVolume(engine: Engine, container: string, files: Files): Promise<void> {
  // A new data volume is empty and owned by root. Other users' processes may read its files by name; see docker/member/internal/agent/datafolder.go.
  const data = { path: `${dataFolder}/`, owner: agentUser, mode: 0o711 };
  return putFiles(engine, container, [data, ...forAgents(files, configFolder)]);
}

/** Like {@link writeConfigVolume}, for one volume of a container. */
export function writeConfigFiles(
  engine: Engine,
  container: string,
  files: Files,
  folder = configFolder,
): Promise<void> {
  return putFiles(engine, container, forAgents(files, ""), folder);
}

function forAgents(files: Files, folder: string): NewFile[] {
  return [...files].map(([name, content]) => ({
    path: `${folder}/${name}`,
    content,
    owner: agentUser,
    mode: modeOf(name),
  }));
}
