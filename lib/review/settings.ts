/**
 * Which settings have changed since the last `up` that completed. The state records them for that purpose, because the
 * inputs of resources show only some settings, under other names.
 */
import { hashOf } from "../cluster/containers/description.ts";
import { isMap, parseJson } from "../system/json.ts";
import { protectionType, type RecordedResource } from "../naming/resourceTypes.ts";
import { compareNames } from "../output/names.ts";
import type { DeclaredEvent } from "../settings/events.ts";
import { table } from "../settings/table.ts";
import type { Setting } from "../settings/values/kinds.ts";
import { asText } from "../settings/values/reader.ts";
import { mayPrint, partOf, type Shared, withParts } from "../settings/values/sharing.ts";
import { onOneLine, shortened } from "../output/printable.ts";

/** The values by path, such as `groups.web.count`. Of a value that no review may show, only a hash. */
export type SettingsRecord = Readonly<Record<string, string | { readonly hash: string }>>;

export interface SettingChange {
  readonly setting: string;
  /** Like `after`, as a review shows it. */
  readonly before: string;
  readonly after: string;
}

/** Stands for a value that a review must not show. */
export const hiddenValue = "(hidden)";

/**
 * @param values the valid configuration, as Pulumi passes it to a program.
 * @param ownValues the user's own keys, which have no entry that lets a review print them.
 */
export function settingsRecord(
  values: Readonly<Record<string, string>>,
  isSecret: (key: string) => boolean,
  ownValues: Readonly<Record<string, string>> = {},
): SettingsRecord {
  const entries = Object.entries<Setting<unknown>>(table).flatMap(([key, setting]) => {
    const text = values[key] || setting.default;
    if (text === setting.default) return [];
    const value = setting.type === "string" ? text : parseJson(text);
    return leavesOf(key, value, setting).map(
      ({ path, text, isPrintable }) =>
        [path, isPrintable && !isSecret(key) ? text : { hash: hashOf([text]) }] as const,
    );
  });
  const own = Object.entries(ownValues).map(
    ([key, value]) => [key, { hash: hashOf([value]) }] as const,
  );
  return Object.fromEntries([...entries, ...own]);
}

interface Leaf {
  readonly path: string;
  readonly text: string;
  readonly isPrintable: boolean;
}

/** A list is one value, and so is a map that is written as a string of JSON. */
function leavesOf(path: string, value: unknown, entry: Shared): Leaf[] {
  if (isMap(value)) {
    return Object.entries(value)
      .flatMap(([key, part]) => leavesOf(`${path}.${key}`, part, partOf(entry, key)))
      .map((leaf) => ({ ...leaf, isPrintable: leaf.isPrintable && mayPrint(entry) }));
  }
  // A group may be written as its count.
  const fullPath = path.replace(/^groups\.[^.]+$/, "$&.count");
  return [{ path: fullPath, text: asText(value), isPrintable: mayPrintAll(value, entry) }];
}

function mayPrintAll(value: unknown, entry: Shared): boolean {
  const parsed = withParts(value, entry);
  const parts = isMap(parsed) || Array.isArray(parsed) ? Object.entries<unknown>(parsed) : [];
  return mayPrint(entry) && parts.every(([key, part]) => mayPrintAll(part, partOf(entry, key)));
}

/** Undefined until an `up` of this version has completed. */
export function recordedSettings(
  resources: readonly RecordedResource[],
): SettingsRecord | undefined {
  const { outputs } = resources.find(({ type }) => type === protectionType) ?? {};
  return outputs?.["settings"] as SettingsRecord | undefined;
}

export function settingChanges(before: SettingsRecord, after: SettingsRecord): SettingChange[] {
  // A value that one record hides, the other may show.
  const hashIn = (record: SettingsRecord, path: string) =>
    typeof record[path] === "string" ? hashOf([record[path]]) : record[path]?.hash;
  return Object.keys({ ...before, ...after })
    .filter((path) => hashIn(before, path) !== hashIn(after, path))
    .sort(compareNames)
    .map((path) => ({ setting: path, before: shown(before, path), after: shown(after, path) }));
}

/** For the log of an `up`; undefined if there are none. */
export function describeSettingChanges(changes: readonly SettingChange[]): string | undefined {
  if (changes.length === 0) return undefined;
  const described = changes.slice(0, maxDescribed).map(({ setting, before, after }) => {
    const values = [before, after].map((value) => shortened(value, 60)).join(" → ");
    return after === hiddenValue || before === hiddenValue ? setting : `${setting} (${values})`;
  });
  const more = changes.length > maxDescribed ? ` and ${changes.length - maxDescribed} more` : "";
  return onOneLine(`This \`up\` changes ${described.join(", ")}${more}.`);
}

const maxDescribed = 4;

function shown(record: SettingsRecord, path: string): string {
  const value = record[path];
  if (path === "events" && typeof value === "string") {
    const events = parseJson(value) as readonly Partial<DeclaredEvent>[];
    const describe = ({ name = "", payload = "", canary }: Partial<DeclaredEvent>) =>
      `${name} ${payload}`.trim() + (canary === undefined ? "" : ` (canary ${canary})`);
    return events.map(describe).join(", ");
  }
  if (value !== undefined) return typeof value === "string" ? value || '""' : hiddenValue;
  const settings: Readonly<Record<string, Setting<unknown>>> = table;
  return settings[path]?.type === "string" ? settings[path].default || "(not set)" : "(not set)";
}
