/** Reads files on this machine that settings name. */
import { constants } from "node:buffer";
import { readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { isAbsolute, join, relative, sep } from "node:path";
import { tryOrUndefined, UserError } from "./errors.ts";

/** The state stores the path with `~`, so that the path is valid for every user. */
export function expandHome(path: string): string {
  return path.startsWith("~/") ? join(homedir(), path.slice(2)) : path;
}

/** A file's size in bytes; `folder` for a folder; undefined if there is neither. Follows symbolic links. */
export function sizeOf(path: string): number | "folder" | undefined {
  const stats = tryOrUndefined(() => statSync(expandHome(path)));
  if (stats?.isDirectory()) return "folder";
  return stats?.isFile() ? stats.size : undefined;
}

/** A file's text; undefined if there is no such file, it is in an unknown encoding, or it is too long for a string. */
export function readText(path: string): string | undefined {
  const size = sizeOf(path);
  const isReadable = typeof size === "number" && size <= constants.MAX_STRING_LENGTH;
  return isReadable ? decodedText(expandHome(path)) : undefined;
}

/** The text of a file in UTF-8, or in UTF-16 with a byte-order mark; undefined when it is in another encoding. */
export function decodedText(file: string): string | undefined {
  const bytes = readFileSync(file);
  const mark = bytes.toString("hex", 0, 2);
  const encoding = { fffe: "utf-16le", feff: "utf-16be" }[mark] ?? "utf-8";
  // Keeps the byte-order mark, so that a file can be restored as it was.
  const decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
  return tryOrUndefined(() => decoder.decode(bytes));
}

/**
 * The files and symbolic links in a folder and its subfolders, relative to it and sorted. Node.js's own recursion
 * sometimes follows links, even circular ones.
 *
 * @param skips whether to leave out a subfolder. Default: none is left out.
 * @throws UserError if a folder cannot be read.
 */
export function filesBelow(folder: string, skips?: (subfolder: string) => boolean): string[] {
  const list = (subfolder: string): string[] =>
    readdirSync(join(expandHome(folder), subfolder), { withFileTypes: true }).flatMap((entry) => {
      const path = `${subfolder}${entry.name}`;
      if (entry.isDirectory()) return skips?.(path) ? [] : list(`${path}/`);
      return entry.isFile() || entry.isSymbolicLink() ? [path] : [];
    });
  try {
    return list("").sort();
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const reason =
      code === "ENAMETOOLONG" ? "it is nested too deeply for the system's limit on paths" : message;
    throw new UserError(`The folder ${folder} cannot be read: ${reason}.`, { cause: error });
  }
}

/**
 * The absolute path without links; undefined if it leads nowhere. Unlike Node.js's own function, the system's resolves
 * `link/..` as a read does.
 */
export function realPath(path: string): string | undefined {
  return tryOrUndefined(() => realpathSync.native(path));
}

/** Whether a path is a folder or lies below it. Both are absolute and have no links. */
export function isWithin(path: string, folder: string): boolean {
  const way = relative(folder, path);
  return way.split(sep)[0] !== ".." && !isAbsolute(way);
}
