/** A key is often rotated because it has leaked, and a reverted stack file would bring it back. So a stack remembers their hashes. */
import { createHash } from "node:crypto";
import { basename } from "node:path";
import { keyringPath } from "../../serf/config.ts";
import { parseKeyring } from "../../serf/keyring.ts";

/** The files in the configuration volume, by name. */
type Files = ReadonlyMap<string, string>;

const retiredFile = "retired-keys";

const fingerprintOf = (key: string): string => createHash("sha256").update(key).digest("hex");

const declaredIn = (files: Files): readonly string[] =>
  parseKeyring(files.get(basename(keyringPath)));

/** The name and content of the file to write before a key is deployed; empty if that retires no other. */
export function retiredKeyFiles(files: Files, key: string): [string, string][] {
  const added = declaredIn(files)
    .filter((other) => other !== key)
    .map(fingerprintOf);
  const all = new Set([...(files.get(retiredFile)?.split("\n") ?? []), ...added]);
  return added.length === 0 ? [] : [[retiredFile, [...all].join("\n")]];
}

/** False while a rotation is incomplete, so that it can be taken back. */
export function isRetired(key: string, files: Files): boolean {
  const isListed = files.get(retiredFile)?.includes(fingerprintOf(key)) ?? false;
  return isListed && !declaredIn(files).includes(key);
}

export const retiredKeyText =
  "gossipKey is a key that an earlier rotation has retired, as after a revert of the stack's configuration";

export function retiredKeyWarnings(key: string | undefined, files: Files = new Map()): string[] {
  if (key === undefined || !isRetired(key, files)) return [];
  return [
    `${retiredKeyText}. The members return to it, and whoever has it can join again. If it may have leaked, set a new key.`,
  ];
}
