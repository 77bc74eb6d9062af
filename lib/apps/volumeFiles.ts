/**
 * Entries of the setting `files` that lie in a volume.
 *
 * Pulumi writes files when it creates a container, while the previous one still uses the volume. So these go into a
 * staging folder of the container's own. Just before the container starts, the release copies them into the volume and
 * removes those that the setting no longer has. A rollback restores what was there. The backup is in the container too,
 * so that it survives a release that is killed.
 */
import { basename, dirname, normalize } from "node:path/posix";
import { type ArchivedFile, getFiles, putArchive, putFiles } from "../docker/archive.ts";
import type { Engine } from "../docker/engine.ts";
import type { FoundContainer } from "../docker/found.ts";
import { listOwnContainers } from "../docker/inventory.ts";
import { appRole, groupLabel, type Labels, roleLabel } from "../naming/labels.ts";
import { digestOf, type ListedFile, planFileChanges } from "../cluster/files/fileList.ts";
import { readFile, readPath, removeFiles, volumePathOf } from "../cluster/files/volumePaths.ts";

const stagingFolder = "/.serf/files";

const backupFile = "/.serf/replaced.json";

/** What was at each path, as a tar archive in base64; null if there was nothing. */
type Backup = Readonly<Record<string, string | null>>;

export function isInFolder(path: string, folder: string): boolean {
  return normalize(path).startsWith(normalize(`${folder}/`));
}

export function stagedPath(path: string): string {
  return `${stagingFolder}${normalize(path)}`;
}

/** Makes the volumes of a container that has not run yet match its staged files. */
export async function installStagedFiles(
  engine: Engine,
  id: string,
  labels: Labels,
): Promise<void> {
  const containers = await listOwnContainers(engine, labels);
  const container = containers.find((found) => found.id === id)!;
  const { volumes = {} } = container;
  const staged = await stagedFilesOf(engine, id);
  const { obsolete, lists } = await planFileChanges(engine, {
    container: id,
    volumes,
    group: container.labels[groupLabel]!,
    declared: listed(staged, container),
    containers,
    unlisted: () => stagedByPredecessors(engine, container, containers),
  });
  const written: ArchivedFile[] = [];
  for (const file of [...lists, ...staged]) {
    const existing = await readFile(engine, id, file.path);
    // Another instance may have put it into a shared volume, and be reading it now.
    if (!existing?.content.equals(file.content) || existing.mode !== file.mode) written.push(file);
  }
  await addToBackup(engine, id, [...obsolete, ...written.map(({ path }) => path)]);
  await removeFiles(engine, obsolete, volumes, labels);
  await putFiles(engine, id, written);
}

export async function restoreReplacedFiles(
  engine: Engine,
  container: string,
  labels: Labels,
): Promise<void> {
  const backup = await readBackup(engine, container);
  // Sorted, so that a folder is back before its files.
  const paths = Object.keys(backup).sort();
  if (paths.length === 0) return;
  const { volumes = {} } = (await listOwnContainers(engine, labels)).find(
    ({ id }) => id === container,
  )!;
  const added: string[] = [];
  for (const path of paths.filter((path) => backup[path] === null)) {
    // The app may have put a folder there, which is its data.
    if (await readFile(engine, container, path)) added.push(path);
  }
  await removeFiles(engine, added, volumes, labels);
  for (const path of paths) {
    const archive = backup[path];
    if (archive) await putArchive(engine, container, dirname(path), Buffer.from(archive, "base64"));
  }
  await writeBackup(engine, container, {});
}

/** With the paths that they get in the container. */
export async function stagedFilesOf(engine: Engine, container: string): Promise<ArchivedFile[]> {
  const staged = await getFiles(engine, container, stagingFolder);
  return staged.map((file) => ({ ...file, path: file.path.slice(basename(stagingFolder).length) }));
}

function listed(staged: readonly ArchivedFile[], { volumes = {} }: FoundContainer): ListedFile[] {
  return staged.flatMap(({ path, content }) => {
    const place = volumePathOf(path, volumes);
    return place === undefined ? [] : { ...place, digest: digestOf(content) };
  });
}

/** What the group's other instances have installed. Versions that kept no list in the volume have left only this trace. */
async function stagedByPredecessors(
  engine: Engine,
  { id, labels }: FoundContainer,
  containers: readonly FoundContainer[],
): Promise<ListedFile[]> {
  const predecessors = containers.filter(
    (other) =>
      other.id !== id &&
      other.state !== "created" &&
      other.labels[roleLabel] === appRole &&
      other.labels[groupLabel] === labels[groupLabel],
  );
  const files: ListedFile[] = [];
  for (const other of predecessors)
    files.push(...listed(await stagedFilesOf(engine, other.id), other));
  return files;
}

async function addToBackup(
  engine: Engine,
  container: string,
  paths: readonly string[],
): Promise<void> {
  if (paths.length === 0) return;
  const backup = { ...(await readBackup(engine, container)) };
  // After an earlier attempt to start, the backup already has the original.
  for (const path of paths.filter((path) => !Object.hasOwn(backup, path))) {
    backup[path] = (await readPath(engine, container, path))?.toString("base64") ?? null;
  }
  await writeBackup(engine, container, backup);
}

async function readBackup(engine: Engine, container: string): Promise<Backup> {
  const file = await readFile(engine, container, backupFile);
  return file === undefined ? {} : (JSON.parse(file.content.toString()) as Backup);
}

function writeBackup(engine: Engine, container: string, backup: Backup): Promise<void> {
  const content = JSON.stringify(backup);
  return putFiles(engine, container, [{ path: backupFile, content, mode: 0o600 }]);
}
