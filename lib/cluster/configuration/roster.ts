/** The file that tells an advertised member from an earlier one with its name; see docker/member/internal/events/position.go. */
import { randomUUID } from "node:crypto";
import { isMap, parseJson } from "../../host/json.ts";
import { sealFile } from "../../serf/keyring.ts";

const rosterFile = "roster";

/**
 * A member keeps its ID for exactly as long as it is declared.
 *
 * @param existing the files in the configuration volume.
 * @returns the file's name and content; empty for a stack that has never had one, and needs none.
 */
export function rosterFiles(
  existing: ReadonlyMap<string, string>,
  members: readonly string[] = [],
): [string, string][] {
  if (members.length === 0 && !existing.has(rosterFile)) return [];
  const parsed = parseJson(existing.get(rosterFile) ?? "");
  const previous = isMap(parsed) ? parsed : {};
  // The members of version 0.4.0 have positions without an ID.
  const isUpgrade = existing.has(sealFile("members")) && !existing.has(rosterFile);
  const ids = members.map((name) => [name, previous[name] ?? (isUpgrade ? "" : randomUUID())]);
  return [[rosterFile, JSON.stringify(Object.fromEntries(ids))]];
}
