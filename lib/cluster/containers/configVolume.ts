import { buffer } from "node:stream/consumers";
import { type Pack, pack } from "tar-stream";
import { type ArchiveEntry, entriesOfArchive, putArchive } from "../../docker/archive.ts";
import type { Engine } from "../../docker/engine.ts";
import { inspect } from "../../docker/inventory.ts";
import { containerLog } from "../../docker/logs.ts";
import { awaitExitCode, startContainer, withContainer } from "../../docker/requests.ts";
import { roleLabel } from "../../naming/labels.ts";
import { memberProgram, type VolumeNames } from "../../naming/names.ts";
import { agentUser, configFolder, dataFolder } from "../../serf/config.ts";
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

/** Runs `work` with a temporary container that mounts the volumes and is not started. */
export function withWriter<T>(
  engine: Engine,
  { image, volumes, labels, hasPrivateVolume }: WriterArgs,
  work: (container: string) => Promise<T>,
  process: object = {},
): Promise<T> {
  const Mounts = engineMounts(volumes, hasPrivateVolume).map((mount) => ({
    ...mount,
    ReadOnly: false,
  }));
  const Labels = { ...labels, [roleLabel]: "writer" };
  return withContainer(
    engine,
    { ...process, Image: image, Labels, HostConfig: { NetworkMode: "none", Mounts } },
    work,
  );
}

/** Removes editions from the configuration volume, which the engine's API cannot. One stays while a handler runs in it. */
export async function removeEditions(
  engine: Engine,
  args: WriterArgs,
  names: readonly string[],
): Promise<void> {
  if (names.length === 0) return;
  const run = async (container: string) => {
    await startContainer(engine, container);
    if ((await awaitExitCode(engine, container)) === 0) return;
    const log = await containerLog(engine, container);
    throw new Error(`Previous handlers could not be removed from ${args.volumes.config}: ${log}`);
  };
  const Entrypoint = [memberProgram, "remove-editions", ...names];
  await withWriter(engine, args, run, { Entrypoint, User: "0" });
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
  const path = `/containers/${container}/archive?path=${folder}`;
  const files = await entriesOfArchive(
    (await engine.client.request({ method: "GET", path })) as Buffer,
  );
  return files.map((file) => ({ ...file, path: file.path.replace(/^.*?\//, "") }));
}

type Files = Iterable<readonly [name: string, content: string]>;

const owner = { uid: agentUser, gid: agentUser };
/** A workload runs as any user, and reads the files as a member of the group. */
const agentOnlyAccess = { ...owner, mode: 0o440 };

/**
 * The files that have to be written. A file is missing for a moment when the engine writes it, and a handler that runs
 * `serf` just then would have no token. Earlier versions wrote files with a mode that workloads cannot read.
 */
export function outdatedFiles(files: Files, entries: readonly ArchiveEntry[]): Files {
  const readable = entries.filter(({ mode = 0 }) => (mode & 0o777) === agentOnlyAccess.mode);
  const present = new Map(readable.map(({ path, content }) => [path, content]));
  return [...files].filter(([name, content]) => present.get(name)?.toString() !== content);
}

/** Writes files into the configuration volume, readable by the agents only. */
export async function writeConfigVolume(
  engine: Engine,
  container: string,
  files: Files,
): Promise<void> {
  const archive = pack();
  // A new data volume is empty and owned by root. Other users' processes may read its files by name; see docker/member/internal/agent/agent.go.
  archive.entry({ name: dataFolder.slice(1), type: "directory", mode: 0o711, ...owner });
  for (const [name, content] of files) {
    archive.entry({ name: `${configFolder.slice(1)}/${name}`, ...agentOnlyAccess }, content);
  }
  await uploadArchive(engine, container, "/", archive);
}

/** Like {@link writeConfigVolume}, for one volume of a container. */
export async function writeConfigFiles(
  engine: Engine,
  container: string,
  files: Files,
  folder = configFolder,
): Promise<void> {
  const archive = pack();
  for (const [name, content] of files) archive.entry({ name, ...agentOnlyAccess }, content);
  await uploadArchive(engine, container, folder, archive);
}

async function uploadArchive(
  engine: Engine,
  container: string,
  path: string,
  archive: Pack,
): Promise<void> {
  archive.finalize();
  await putArchive(engine, container, path, await buffer(archive));
}
