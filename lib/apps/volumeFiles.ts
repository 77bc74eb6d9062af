/**
 * Entries of the setting `files` that lie in a volume.
 *
 * Pulumi writes files when it creates a container, while the previous one still uses the volume. So these go into a
 * staging folder of the container's own. The release copies them into the volume just before the container starts, and
 * a rollback restores what was there. The backup is in the container too, so that it survives a release that is killed.
 */
import { basename, dirname, normalize } from "node:path/posix";
import { engine } from "../docker/api.ts";
import { filesOfArchive, getArchive, putArchive, putFiles } from "../docker/archive.ts";
import { withContainer } from "../docker/requests.ts";
import { type Labels, roleLabel } from "../naming/labels.ts";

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

export async function installStagedFiles(container: string): Promise<void> {
  const staged = await filesOfArchive(await getArchive(container, stagingFolder));
  for (const { path: name, content, mode } of staged) {
    const path = name.slice(basename(stagingFolder).length);
    const existing = await getArchive(container, path);
    const [file] = await filesOfArchive(existing);
    // Another instance may have put it into a shared volume, and be reading it now.
    if (file?.content.equals(content) && file.mode === mode) continue;
    // After an earlier attempt to start, the backup already has the original.
    const replaced = { [path]: existing?.toString("base64") ?? null };
    await writeBackup(container, { ...replaced, ...(await readBackup(container)) });
    await putFiles(container, "/", [{ path: path.slice(1), content, mode }]);
  }
}

/** @param toolImage an image with `rm`: the engine's API cannot remove a file. */
export async function restoreReplacedFiles(
  container: string,
  toolImage: string,
  labels: Labels,
): Promise<void> {
  const backup = Object.entries(await readBackup(container));
  if (backup.length === 0) return;
  for (const [path, archive] of backup) {
    if (archive !== null)
      await putArchive(container, dirname(path), Buffer.from(archive, "base64"));
  }
  const added = backup.flatMap(([path, archive]) => (archive === null ? path : []));
  if (added.length > 0) {
    const remover = {
      Image: toolImage,
      Entrypoint: ["rm", "-f", "--", ...added],
      User: "0",
      Labels: { ...labels, [roleLabel]: "writer" },
      HostConfig: { NetworkMode: "none", VolumesFrom: [container] },
    };
    await withContainer(remover, async (id) => {
      await engine({ method: "POST", path: `/containers/${id}/start`, timeout: 60_000 });
      await engine({ method: "POST", path: `/containers/${id}/wait`, timeout: 60_000 });
    });
  }
  await writeBackup(container, {});
}

async function readBackup(container: string): Promise<Backup> {
  const [file] = await filesOfArchive(await getArchive(container, backupFile));
  return file === undefined ? {} : (JSON.parse(file.content.toString()) as Backup);
}

async function writeBackup(container: string, backup: Backup): Promise<void> {
  const content = Buffer.from(JSON.stringify(backup));
  await putFiles(container, "/", [{ path: backupFile.slice(1), content, mode: 0o600 }]);
}
