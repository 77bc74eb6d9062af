/** Files that may be missing, or that this user may not read. */
import { readFileSync, statSync } from "node:fs";
import { tryOrUndefined } from "./errors.ts";

/** Undefined if the file is missing, or unreadable for this user. */
export function tryReadFile(path: string): string | undefined {
  return tryOrUndefined(() => readFileSync(path, "utf8"));
}

/** False also for a path that this user may not inspect, such as one in another user's home folder. */
export function isMissing(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) === undefined;
  } catch {
    return false;
  }
}
