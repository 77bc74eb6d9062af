/** Converts between the names of volumes on an engine and those in a backup, which any stack or cluster can restore. */
import { isNamedAfter, type Manifest } from "./archive.ts";

export interface VolumePrefixes {
  /** The stack's prefix of names. */
  readonly prefix: string;
  /** In another program, the cluster's part of the names of its instances' volumes. Default: none. */
  readonly resourcePrefix?: string | undefined;
}

/** The name that a volume of a group has in a backup, such as `db-1-data`. */
export function archivedName(prefixes: VolumePrefixes, group: string, volume: string): string {
  const { prefix, resourcePrefix = "" } = prefixes;
  const ofInstance = volume.slice(`${prefix}-${resourcePrefix}`.length);
  const isOfInstance = nameOnEngine(prefixes, group, ofInstance) === volume;
  return isOfInstance ? ofInstance : volume.slice(prefix.length + 1);
}

export function nameOnEngine(
  { prefix, resourcePrefix = "" }: VolumePrefixes,
  group: string,
  archived: string,
): string {
  // Shared volumes have the index 0.
  const isOfInstance = isNamedAfter(group, archived) && !archived.startsWith(`${group}-0-`);
  return `${prefix}-${isOfInstance ? resourcePrefix : ""}${archived}`;
}

export function namesOnEngine(prefixes: VolumePrefixes, { group, volumes }: Manifest): string[] {
  return volumes.map(({ name, into = name }) => nameOnEngine(prefixes, group, into));
}
