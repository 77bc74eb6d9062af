import { packed, packedList } from "../serf/eventLimits.ts";
import { roleTag } from "../serf/tags.ts";
import { matching, type SettingsReader } from "./values/reader.ts";
import { exactString, isPlainKey, readStringMap } from "./values/strings.ts";

/** Serf sends all tags of a member in 512 bytes of metadata (memberlist's MetaMaxSize). */
export const maxTagBytes = 512;

const names = {
  allowed: `made of letters, digits, dots, dashes and underscores, and be neither a number nor \`${roleTag}\`, which the project sets`,
  parse: (name: string) =>
    /^[\w.-]+$/.test(name) && isPlainKey(name) && name !== roleTag ? name : undefined,
};

const values = {
  allowed: "a string without control characters",
  parse: matching(/^[^\u0000-\u001f\u007f]*$/),
};

export function readTags(reader: SettingsReader, key: string): Record<string, string> {
  return readStringMap(reader, key, names, values, exactString);
}

/** The bytes of a member's tags as Serf sends them; see `encodeTags` in its serf/serf.go. */
export function tagBytes(tags: Readonly<Record<string, string>>): number {
  const entries = Object.entries(tags).map(([key, value]) => packed(key) + packed(value));
  const magicByte = 1;
  return magicByte + packedList(entries);
}
