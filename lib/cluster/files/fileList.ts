/**
 * The list of the files that a group's setting `files` has put into a volume. It tells them from the program's own data, and
 * is kept in the volume itself, which outlives the containers and the state.
 */
import { createHash } from "node:crypto";
import { join } from "node:path/posix";
import type { ArchivedFile } from "../../docker/archive.ts";
import type { Engine } from "../../docker/engine.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { isMap, parseJson } from "../../system/json.ts";
import { onOneLine } from "../../output/printable.ts";
import { groupLabel } from "../../naming/labels.ts";
import {
  type MountedVolumes,
  listFolder,
  readFile,
  type VolumePath,
  volumePathOf,
} from "./volumePaths.ts";

export interface ListedFile extends VolumePath {
  /** Of the content that was written. */
  readonly digest: string;
}

export function digestOf(content: Buffer): string {
  return createHash("sha256").update(content).digest("hex");
}

export interface FileChangeInput {
  /** A container with the volumes, through which they are read. */
  readonly container: string;
  readonly volumes: MountedVolumes;
  readonly group: string;
  /** The files that the group has now. */
  readonly declared: readonly ListedFile[];
  /** The stack's containers on this engine. */
  readonly containers: readonly FoundContainer[];
  /** The group's previous files in the volumes that have no list. Default: none. */
  readonly unlisted?: () => Promise<readonly ListedFile[]>;
}

/** With paths in the container. */
export interface FileChanges {
  /** The files to remove. */
  readonly obsolete: readonly string[];
  /** The declared files at whose paths there are folders, which have only obsolete files. */
  readonly atFolders: readonly string[];
  /** The lists to write. */
  readonly lists: readonly ArchivedFile[];
}

/**
 * Decides which files to remove from a volume after they were taken out of the setting `files`. Such a file stays if
 * another group that shares the volume still declares it, or if the user's program has changed it.
 *
 * @throws Error if a declared file would take the place of a folder with the program's data.
 */
export async function planFileChanges(
  engine: Engine,
  input: FileChangeInput,
): Promise<FileChanges> {
  const { container, volumes, group, declared, containers } = input;
  const obsolete = new Set<string>();
  const lists: ArchivedFile[] = [];
  let unlisted: readonly ListedFile[] | undefined;
  for (const [folder, volume] of Object.entries(volumes)) {
    const isHere = (file: ListedFile) => file.volume === volume;
    const listPath = (owner: string) => join(folder, `.serf-files.${owner}.json`);
    const listOf = async (owner: string) => {
      const file = await readFile(engine, container, listPath(owner));
      return file && parseList(file.content, volume);
    };
    const wanted = declared.filter(isHere);
    const list = await listOf(group);
    if (wanted.length > 0)
      lists.push({ path: listPath(group), content: formatList(wanted), mode: 0o644 });
    else if (list !== undefined) obsolete.add(listPath(group));

    const previous = list ?? (unlisted ??= (await input.unlisted?.()) ?? []).filter(isHere);
    const dropped = without(previous, wanted);
    if (dropped.length === 0) continue;
    const others = groupsWith(volume, containers).filter((other) => other !== group);
    const ofOthers = (await Promise.all(others.map(listOf))).flatMap((files) => files ?? []);
    for (const file of without(dropped, ofOthers)) {
      const path = join(folder, file.path);
      // The program can edit the list, which must not lead out of the volume.
      if (volumePathOf(path, volumes)?.volume !== volume) continue;
      const existing = await readFile(engine, container, path);
      if (existing && digestOf(existing.content) === file.digest) obsolete.add(path);
    }
  }
  return { obsolete: [...obsolete], atFolders: await findFolders(engine, input, obsolete), lists };
}

/** Docker would delete such a folder with all its content. */
async function findFolders(
  engine: Engine,
  { container, volumes, group, declared }: FileChangeInput,
  obsolete: ReadonlySet<string>,
): Promise<string[]> {
  const paths = Object.entries(volumes).flatMap(([folder, volume]) =>
    declared.filter((file) => file.volume === volume).map((file) => join(folder, file.path)),
  );
  const folders: string[] = [];
  for (const path of paths) {
    const content = await listFolder(engine, container, path);
    const data = content?.find((file) => !obsolete.has(file));
    if (data !== undefined) {
      throw new Error(
        `The setting files of groups.${group} has the file ${path}, but the volume has a folder there, with ${onOneLine(data)}; ` +
          "move that folder away, or choose another path.",
      );
    }
    if (content !== undefined) folders.push(path);
  }
  return folders;
}

function without(files: readonly ListedFile[], others: readonly ListedFile[]): ListedFile[] {
  const paths = new Set(others.map(({ path }) => path));
  return files.filter(({ path }) => !paths.has(path));
}

function groupsWith(volume: string, containers: readonly FoundContainer[]): string[] {
  const users = containers.filter(({ volumes = {} }) => Object.values(volumes).includes(volume));
  return [...new Set(users.flatMap(({ labels }) => labels[groupLabel] ?? []))];
}

function formatList(files: readonly ListedFile[]): Buffer {
  const entries = files.map(({ path, digest }) => [path, digest] as const).sort();
  return Buffer.from(`${JSON.stringify(Object.fromEntries(entries), undefined, 2)}\n`);
}

/** A damaged list is empty, so nothing is removed because of it. */
function parseList(content: Buffer, volume: string): ListedFile[] {
  const list = parseJson(content.toString());
  return Object.entries(isMap(list) ? list : {}).flatMap(([path, digest]) =>
    typeof digest === "string" && !path.includes("\0") ? { volume, path, digest } : [],
  );
}
