import { normalize } from "node:path/posix";

/** A folder of a container, and the name of its volume on the engine. */
export interface Mount {
  readonly path: string;
  readonly name: string;
}

/** Whether the content of a folder may be lost at any time, by the Filesystem Hierarchy Standard. */
export function isTemporary(folder: string): boolean {
  return /^\/(tmp|run|var\/(tmp|run|cache))(\/|$)/.test(folder);
}

/** Whether a volume is anonymous. Docker deletes an anonymous volume with the container that it was created for. */
export function isAnonymous(volume: string): boolean {
  return /^[0-9a-f]{64}$/.test(volume);
}

/** The engine reports a folder without the slash that a setting or an image may have at its end. */
export function isSameFolder(path: string, other: string): boolean {
  return normalize(`${path}/`) === normalize(`${other}/`);
}
