/**
 * Delivers the scripts of `handlerFolder` through the configuration volume. The engine writes no file atomically, so an
 * edition gets a new folder, and a group's {@link editionFile} names that folder once it is complete. Members switch to
 * it between two handlers; see docker/member/internal/edition.
 */
import { randomBytes } from "node:crypto";
import { type ArchiveEntry, putFiles } from "../../docker/archive.ts";
import type { Engine } from "../../docker/engine.ts";
import { hashFiles } from "../../docker/images/handlerFiles.ts";
import { configFolder, type Edition, editionFile, runFolder } from "../../serf/config.ts";
import { readEdition } from "./handlerFolder.ts";

const editionsFolder = "editions";

/** By name. Each edition counts as one file, such as `editions/1a2b-3c4d`, which contains the hash of its files. */
export type VolumeFiles = ReadonlyMap<string, string>;

/** @param entries with paths relative to the configuration volume. */
export function volumeFilesOf(entries: readonly ArchiveEntry[]): Map<string, string> {
  const nameOf = ({ path }: ArchiveEntry) => path.split("/").slice(0, 2).join("/");
  return new Map(
    [...Map.groupBy(entries, nameOf)].map(([name, files]) => {
      if (!isEdition(name)) return [name, files[0]!.content.toString()];
      const relative = files.map((file) => ({ ...file, path: file.path.slice(name.length + 1) }));
      return [name, hashFiles(relative)];
    }),
  );
}

function isEdition(name: string): boolean {
  return name.startsWith(`${editionsFolder}/`);
}

/** The name of an intact copy of the edition. */
export function findEdition(files: VolumeFiles, edition: Edition): string | undefined {
  const copies = [...files.keys()].filter((name) => isCopyOf(edition, name));
  return copies.sort().find((name) => files.get(name) === edition.hash);
}

/** The name of a copy begins with the hash, so that a member can say which edition it has. */
export function isCopyOf({ hash }: Edition, name: string): boolean {
  return name.startsWith(`${editionsFolder}/${hash}-`);
}

/**
 * Writes an edition unless the volume has an intact copy. A damaged copy is not overwritten, since handlers may run in it.
 *
 * @returns the copy's name; undefined if there are no scripts.
 */
export async function provideEdition(
  engine: Engine,
  container: string,
  existing: VolumeFiles,
  edition: Edition | undefined,
): Promise<string | undefined> {
  if (edition === undefined) return undefined;
  const found = findEdition(existing, edition);
  if (found !== undefined) return found;
  const name = `${editionsFolder}/${edition.hash}-${randomBytes(6).toString("hex")}`;
  const files = readEdition(edition).map((file) => ({ ...file, path: `${name}/${file.path}` }));
  // Nobody needs to list it.
  const parent = { path: `${editionsFolder}/`, mode: 0o711 };
  await putFiles(engine, container, [parent, ...files], configFolder);
  return name;
}

/** The content of an {@link editionFile}. The line break shows that the file is complete. */
export function pointerTo(name: string | undefined): string {
  return `${name ?? "none"}\n`;
}

/** Gives an edition to a container that has no agent, and so no group. */
export async function addEdition(
  engine: Engine,
  container: string,
  edition: Edition,
): Promise<void> {
  const content = pointerTo(await provideEdition(engine, container, new Map(), edition));
  await putFiles(engine, container, [{ path: `${runFolder}/edition`, content }]);
}

/** Whether the stack has an edition. */
export function hasEditions(files: VolumeFiles): boolean {
  return isEdition(files.get(editionFile("seed")) ?? "");
}

/** The editions that no group's file names. */
export function unusedEditions(files: VolumeFiles): string[] {
  const contents = new Set(files.values());
  return [...files.keys()].filter((name) => isEdition(name) && !contents.has(pointerTo(name)));
}
