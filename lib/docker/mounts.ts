import { normalize } from "node:path/posix";
import { parseJson } from "../system/json.ts";
import { scratchLabel } from "../naming/labels.ts";

/** A folder of a container, and the name of its volume on the engine. The name of a host folder is its path on the host. */
export interface Mount {
  readonly path: string;
  readonly name: string;
}

/**
 * The one rule for what a container's data is: the volumes, shared or not, and the host folders that it can write, except
 * at temporary folders. What other containers mount does not matter.
 */
export function dataAmong(mounts: readonly (Mount & { readonly isReadOnly?: boolean })[]): Mount[] {
  return mounts
    .filter(({ path, isReadOnly }) => !isReadOnly && !isTemporary(path))
    .map(({ path, name }) => ({ path, name }));
}

/** A mount as the engine reports it. */
export interface ReportedMount {
  readonly Type: string;
  readonly Name?: string;
  readonly Source: string;
  readonly Destination: string;
  readonly RW: boolean;
}

/** {@link dataAmong} the mounts that the engine reports. */
export function reportedData(mounts: readonly ReportedMount[]): Mount[] {
  return dataAmong(
    mounts
      .filter(({ Type }) => Type === "volume" || Type === "bind")
      .map(({ Name, Source, Destination, RW }) => ({
        path: Destination,
        name: Name || Source,
        isReadOnly: !RW,
      })),
  );
}

export function isHostFolder({ name }: Pick<Mount, "name">): boolean {
  return name.startsWith("/");
}

/** The path on the host of a folder that the engine reports. Docker Desktop has the host's files below a folder of its own. */
export function hostPathOf(reported: string): string {
  return reported.replace(/^\/(host_mnt|run\/desktop\/mnt\/host)(\/|$)/, "/");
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

/** A destroy and a backup see only the container, and must know which of its anonymous volumes need not last. */
export function scratchLabels(folders: readonly string[]): Record<string, string> {
  return folders.length > 0 ? { [scratchLabel]: JSON.stringify(folders) } : {};
}

/** @param value that of the label in {@link scratchLabels}. */
export function scratchIn(value: string | undefined): string[] {
  const folders = parseJson(value ?? "");
  return Array.isArray(folders) ? folders.map(String) : [];
}

/** Whether a mount of a container with these labels may be deleted with it. */
export function isScratch(
  { path, name }: Mount,
  labels: Readonly<Record<string, string>>,
): boolean {
  return isAnonymous(name) && (isTemporary(path) || scratchIn(labels[scratchLabel]).includes(path));
}
