/**
 * An engine with `userns-remap` archives files with the IDs that their owners have on the host, but every engine takes
 * the IDs in an archive for those in a container. So a restore translates them.
 */
import type { FileOwner } from "./tarEntries.ts";

/** IDs that follow each other: the first one in a container, the first one on the host, and their number. */
export type IdRange = readonly [inContainer: number, onHost: number, count: number];

export type IdMaps = Readonly<Record<keyof FileOwner, readonly IdRange[]>>;

/** The ID that a container sees for an owner outside its user namespace; see user_namespaces(7). */
export const nobody = 65_534;

/** @param text the content of `/proc/self/uid_map` or `gid_map`. */
export function parseIdMap(text: string): IdRange[] {
  return [...text.matchAll(/(\d+) +(\d+) +(\d+)/g)].map(([, inContainer, onHost, count]) => [
    Number(inContainer),
    Number(onHost),
    Number(count),
  ]);
}

/** Subordinate IDs lie above those of a host's own users. */
const firstSubordinateId = 65_536;

/** The maps of a backup that does not state them, from the owner that a file of root has in it. */
export function inferIdMaps(root: FileOwner): IdMaps {
  const rangeFrom = (id: number): IdRange => [0, id < firstSubordinateId ? 0 : id, Infinity];
  return { uid: [rangeFrom(root.uid)], gid: [rangeFrom(root.gid)] };
}

/** The ID in a container; undefined if it has none there. */
export function containerId(ranges: readonly IdRange[], id: number): number | undefined {
  const range = ranges.find(([, onHost, count]) => id >= onHost && id < onHost + count);
  return range && range[0] + id - range[1];
}
