/** Rules for the setting `files` of apps and workloads. */
import { join } from "node:path/posix";
import { filesLimit, maxFolderFiles } from "./files.ts";

/** The files of this machine. */
export interface LocalFiles {
  /**
   * A file's size in bytes; `folder` for a folder, undefined if the path does not exist. Default: assumes a small file.
   */
  readonly sizeOf?: (path: string) => number | "folder" | undefined;
  /** The files and symbolic links in a folder and its subfolders, relative to it. Default: none. */
  readonly filesBelow?: (folder: string) => readonly string[];
}

type Entries = Readonly<Record<string, string>>;

/** In MB. Pulumi needs about 60 times as much memory as the files have, on every run. */
const advisedSize = 10;

/** A file that an entry of `files` names, or that lies in its folder. */
export interface SourceFile {
  /** The beginning of an error about the entry. */
  readonly subject: string;
  readonly isInFolder: boolean;
  /** On this machine. */
  readonly file: string;
  /** In the container. */
  readonly path: string;
  /** In bytes; undefined if it is no file. */
  readonly size: number | undefined;
}

function sourceFiles(entries: Entries, facts: LocalFiles): SourceFile[] {
  const { sizeOf = () => 1, filesBelow = () => [] } = facts;
  return Object.entries(entries).flatMap(([target, entry]) => {
    const isInFolder = sizeOf(entry) === "folder";
    const places = isInFolder
      ? filesBelow(entry).map((name) => ({ file: `${entry}/${name}`, path: join(target, name) }))
      : [{ file: entry, path: target }];
    return places.map(({ file, path }) => {
      const size = sizeOf(file);
      const subject = `files has ${target}: ${entry}`;
      return { subject, isInFolder, file, path, size: size === "folder" ? undefined : size };
    });
  });
}

/**
 * Without the key of the app or the workload.
 *
 * @param placeErrors returns the errors of files that exist, but cannot be in this kind of container.
 */
export function filesErrors(
  entries: Entries,
  facts: LocalFiles,
  placeErrors: (files: readonly SourceFile[]) => string[],
): string[] {
  const files = sourceFiles(entries, facts);
  const inFolders = files.filter(({ isInFolder }) => isInFolder).length;
  if (inFolders > maxFolderFiles) {
    return [
      `files has ${inFolders} files in folders, but must have at most ${maxFolderFiles}; copy them into the image instead`,
    ];
  }
  const missing = files
    .filter(({ size }) => size === undefined)
    .map(({ subject, isInFolder, file }) =>
      isInFolder
        ? `${subject}, in which ${file} is a link that leads to no file; remove the link`
        : `${subject}, but there is no such file or folder; name another`,
    );
  const unnamed = files
    .filter(({ path }) => path.endsWith("/"))
    .map(
      ({ subject }) =>
        `${subject}, which is a file, but that path ends with /; add the file's name`,
    );
  if (missing.length > 0) return missing;
  if (unnamed.length > 0) return unnamed;
  const megabytes = megabytesOf(files);
  if (megabytes > filesLimit) {
    return [
      `files has ${Math.ceil(megabytes)} MB, but must have at most ${filesLimit} MB; ${sizeAdvice(files)}`,
    ];
  }
  return placeErrors(files);
}

/** @param setting the key of the app or the workload. */
export function filesWarnings(setting: string, entries: Entries, facts: LocalFiles): string[] {
  const files = sourceFiles(entries, facts);
  const megabytes = megabytesOf(files);
  if (megabytes <= advisedSize) return [];
  return [
    `${setting}.files has ${Math.ceil(megabytes)} MB, which the state stores for each container. Above ` +
      `${advisedSize} MB every run gets slow and needs much memory; ${sizeAdvice(files)}.`,
  ];
}

function megabytesOf(files: readonly SourceFile[]): number {
  return files.reduce((sum, { size = 0 }) => sum + size, 0) / 2 ** 20;
}

function sizeAdvice(files: readonly SourceFile[]): string {
  const [largest] = files.toSorted((a, b) => (b.size ?? 0) - (a.size ?? 0));
  return `copy ${largest!.file} into the image instead`;
}
