/** Strings as YAML and Pulumi deliver them, and settings that are lists or maps of strings. */
import { normalize } from "node:path/posix";
import { byUsage, configCommand } from "../host/advice.ts";
import { isMap, parseJson } from "../host/json.ts";
import { json, type Setting } from "./values/kinds.ts";
import { type Form, matching, quote, type SettingsReader } from "./values/reader.ts";

/** The effect of changing a setting that an app's containers are created from. */
export const newInstances = "new instances start; the old ones stop once the new ones are healthy";

/** Like {@link newInstances}, for apps whose old and new instances must not overlap. */
export const successors = "the old instances stop before their replacements start";

export const absolutePath = { allowed: "an absolute path below /", parse: matching(/^\/./) };

export function isAtOrBelow(path: string, folder: string): boolean {
  return normalize(`${path}/`).startsWith(normalize(`${folder}/`));
}

type Described = Pick<Setting<unknown>, "description" | "allowed"> &
  Partial<Pick<Setting<unknown>, "argument" | "change">>;

/** A list of strings. YAML numbers and booleans are converted to strings. */
export function texts(described: Described) {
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
export function stringMap(described: Described, names: Form<string>, values?: Form<string>) {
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
    const isAllowed = values.parse(text) !== undefined;
    if (!isAllowed) reader.refuse(setting, text, values.allowed);
    return isAllowed ? [[name, text] as const] : [];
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

/** Reads the `secrets` setting. Error messages never contain its values. */
export function readSecrets(reader: SettingsReader, key: string): Readonly<Record<string, string>> {
  const values = parseJson(reader.textOf(key) ?? "{}");
  if (!isMap(values)) {
    reader.report(`${key} is not a map; set each value with ${setSecret("NAME")}`);
    return {};
  }
  return Object.fromEntries(
    Object.entries(values).flatMap(([name, value]) => {
      if (!isSecretName(name)) {
        reader.report(
          `${key} has the name ${JSON.stringify(name)}, but a name must be made of letters, digits, dots, dashes and underscores`,
        );
      } else if (plainText(value) === undefined) {
        reader.report(`${key}.${name} is not a string; set it with ${setSecret(name)}`);
      } else {
        return [[name, plainText(value)!]];
      }
      return [];
    }),
  );
}

export function isSecretName(text: string): boolean {
  return /^[\w.-]+$/.test(text);
}

/** The command that sets a secret. It reads standard input, because other users can see a process's arguments. */
export function setSecret(name: string): string {
  return byUsage(
    `\`${configCommand("set", `--secret --path secrets.${name}`)}\``,
    `\`secrets.${name}\``,
  );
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
function plainText(value: unknown): string | undefined {
  const isPlain = typeof value === "boolean" || Number.isSafeInteger(value);
  return isPlain ? JSON.stringify(value) : exactString(value);
}
