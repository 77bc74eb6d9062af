/** Strings as YAML and Pulumi deliver them, and settings that are lists or maps of strings. */
import { byUsage, configCommand } from "../../output/advice.ts";
import { newInstances } from "./effects.ts";
import { type Described, json } from "./kinds.ts";
import { type Form, quote, type SettingsReader } from "./reader.ts";

type StringsSetting = Described & { readonly allowed: string };

/** A list of strings. YAML numbers and booleans are converted to strings. */
export function texts(described: StringsSetting) {
  return json<readonly string[]>("array", {
    argument: "readonly string[]",
    change: newInstances,
    ...described,
    read: (reader, key) =>
      reader
        .readList(key)
        .flatMap((value, index) => readString(reader, `${key}[${index}]`, value) ?? []),
  });
}

/** A map from names to strings, as for {@link texts}. */
export function stringMap(described: StringsSetting, names: Form<string>, values?: Form<string>) {
  return json<Readonly<Record<string, string>>>("object", {
    argument: "Readonly<Record<string, string>>",
    change: newInstances,
    ...described,
    read: (reader, key) => readStringMap(reader, key, names, values),
  });
}

/** Reads a map from names to strings, and reports each invalid entry separately. */
export function readStringMap(
  reader: SettingsReader,
  key: string,
  names: Form<string>,
  values: Form<string> = { allowed: "a string", parse: (text) => text },
  toText = plainText,
): Record<string, string> {
  const entries = Object.entries(reader.readMap(key)).flatMap(([name, value]) => {
    const setting = `${key}.${name}`;
    if (names.parse(name) === undefined) {
      const problem = `${reader.prefix}${key} has the name ${quote(name)}`;
      reader.report(`${problem}, but a name must be ${names.allowed}`);
      return [];
    }
    const text = readString(reader, setting, value, toText);
    if (text === undefined) return [];
    const parsed = values.parse(text);
    if (parsed === undefined) reader.refuse(setting, text, values.allowed);
    return parsed === undefined ? [] : [[name, parsed] as const];
  });
  return Object.fromEntries(entries);
}

/** @param spelling {@link plainText}, or {@link exactString} where only a string is allowed. */
export function readString(
  reader: SettingsReader,
  key: string,
  value: unknown,
  toText = plainText,
): string | undefined {
  const text = toText(value);
  if (text === undefined) reader.report(textError(`${reader.prefix}${key}`, value));
  return text;
}

/**
 * The error for a value that is not a string.
 *
 * YAML turns unquoted text into numbers, booleans and dates, and Pulumi passes on the result: 1.10 becomes 1.1, 007
 * becomes 7, True becomes true. The original spelling is lost.
 */
function textError(key: string, value: unknown): string {
  if (value === null || value === undefined) {
    return `${key} has no value; set one, or "" for an empty string`;
  }
  if (typeof value === "object") return `${key} must be a string, but is ${JSON.stringify(value)}`;
  const problem = `${key} is ${JSON.stringify(value)}`;
  const reason =
    typeof value === "string"
      ? "which Pulumi has made from an unquoted date"
      : "which is not a string, and YAML may have changed its spelling";
  return (
    `${problem}, ${reason}; quote it in the stack's file, or run ` +
    byUsage(`\`${configCommand("set", `--path --type string ${key} TEXT`)}\``, "a string")
  );
}

/** Go's time format; see `unmarshalObject` in Pulumi's sdk/go/common/resource/config/object.go. */
const pulumiDate = /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(\.\d+)? [+-]\d{4} \S+$/;

/** Whether a key cannot have been an unquoted number, boolean or null, whose spelling YAML also loses in keys. */
export function isPlainKey(key: string): boolean {
  return !/^(true|false|-inf|nan|[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?)$/i.test(key);
}

/** The value if it was written as a string, otherwise undefined. */
export function exactString(value: unknown): string | undefined {
  return typeof value === "string" && !pulumiDate.test(value) ? value : undefined;
}

/**
 * Converts a value that may be unquoted to a string; undefined if its spelling is ambiguous. `stackFile.ts` detects
 * integers that were spelled differently.
 */
export function plainText(value: unknown): string | undefined {
  const isPlain = typeof value === "boolean" || Number.isSafeInteger(value);
  return isPlain ? JSON.stringify(value) : exactString(value);
}
