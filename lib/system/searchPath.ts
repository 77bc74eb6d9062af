import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";

/** The paths of all executables with one of these names on the `PATH`, in the order of its folders. */
export function findExecutables(...names: readonly string[]): string[] {
  const folders = (process.env["PATH"] ?? "").split(delimiter).filter((folder) => folder !== "");
  return folders.flatMap((folder) => names.map((name) => join(folder, name))).filter(isExecutable);
}

export function isOnPath(name: string): boolean {
  return findExecutables(name).length > 0;
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
