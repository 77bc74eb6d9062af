/** Texts as YAML and Pulumi pass them on, and settings that are lists and maps of them. */
import { byUsage, configCommand } from "../host/advice.ts";
import { isMap, parseJson } from "../host/json.ts";
import { json, type Setting } from "./values/kinds.ts";
import { type Form, quote, type SettingsReader } from "./values/reader.ts";

/** What a change of an app does that its containers are made from. */
export const newInstances = "new instances start; the old ones end when the new ones answer";

/** The same where only one of the two may run. */
export const successors = "the old instances end, and new ones start in their place";

type Described = Pick<Setting<unknown>, "description" | "allowed"> &
  Partial<Pick<Setting<unknown>, "argument" | "change">>;

/** A list of texts; numbers and booleans, as YAML has them, count as text. */
export function texts(described: Described) {
  return json<readonly string[]>("array", {
    argument: "readonly string[]",
    change: newInstances,
    ...described,
    read: (reader, key) =>
      reader
        .readList(key)
        .flatMap((value, index) => readText(reader, `${key}[${index}]`, value) ?? []),
  });
}

/** A map from names to strings, as for {@link texts}. */
export function textsByName(described: Described, names: Form<string>, values?: Form<string>) {
  return json<Readonly<Record<string, string>>>("object", {
    argument: "Readonly<Record<string, string>>",
    change: newInstances,
    ...described,
    read: (reader, key) => readTexts(reader, key, names, values),
  });
}

/** Reads a map from names to strings, and refuses each entry by itself. */
export function readTexts(
  reader: SettingsReader,
  key: string,
  names: Form<string>,
  values: Form<string> = { allowed: "a string", parse: (text) => text },
  spelling = plainText,
): Record<string, string> {
  const entries = Object.entries(reader.readMap(key)).flatMap(([name, value]) => {
    const setting = `${key}.${name}`;
    if (names.parse(name) === undefined) {
      const found = `${reader.prefix}${key} has the name ${quote(name)}`;
      reader.report(`${found}, allowed are ${names.allowed}`);
      return [];
    }
    const text = readText(reader, setting, value, spelling);
    if (text === undefined) return [];
    const isAllowed = values.parse(text) !== undefined;
    if (!isAllowed) reader.refuse(setting, text, values.allowed);
    return isAllowed ? [[name, text] as const] : [];
  });
  return Object.fromEntries(entries);
}

/** @param spelling {@link plainText}, or {@link exactText} where only a string is allowed. */
export function readText(
  reader: SettingsReader,
  key: string,
  value: unknown,
  spelling = plainText,
): string | undefined {
  const text = spelling(value);
  if (text === undefined) reader.report(textError(`${reader.prefix}${key}`, value));
  return text;
}

/** Reads the setting `secrets`, whose values no message ever contains. */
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
          `${key} has the name ${JSON.stringify(name)}, allowed are letters, digits, dots, dashes and underscores`,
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

/** How a secret is set: by standard input, since other users see a program's arguments. */
export function setSecret(name: string): string {
  return byUsage(
    `\`${configCommand("set", `--secret --path secrets.${name}`)}\``,
    `\`secrets.${name}\``,
  );
}

/**
 * The fault of a value that is no text.
 *
 * YAML turns unquoted text into numbers, booleans and dates, and Pulumi passes on the result: 1.10 becomes 1.1, 007
 * becomes 7, True becomes true. The original spelling is lost.
 */
function textError(key: string, value: unknown): string {
  if (value === null || value === undefined) {
    return `${key} has no value; set one, or "" for an empty string`;
  }
  const found = `${key} is ${JSON.stringify(value)}`;
  if (typeof value === "object") return `${found}, allowed is a string`;
  const reason =
    typeof value === "string"
      ? "which Pulumi has made from an unquoted date"
      : "which is not a string, and YAML may have changed its spelling";
  return (
    `${found}, ${reason}; quote it in the stack's file, or run ` +
    `${byUsage(`\`${configCommand("set", `--path --type string ${key} TEXT`)}\``, "a string")}`
  );
}

/** Go's format of a time; see `unmarshalObject` in Pulumi's sdk/go/common/resource/config/object.go. */
const pulumiDate = /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(\.\d+)? [+-]\d{4} \S+$/;

/** Whether a key cannot have been an unquoted number, boolean or null, whose spelling YAML does not keep either. */
export function isPlainKey(key: string): boolean {
  return !/^(true|false|-inf|nan|[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?)$/i.test(key);
}

/** The text of a value that must be a string. */
export function exactText(value: unknown): string | undefined {
  return typeof value === "string" && !pulumiDate.test(value) ? value : undefined;
}

/**
 * The text of a value that may be written without quotes; undefined if it has several spellings. `stackFile.ts` finds the
 * whole numbers that were written in another way.
 */
function plainText(value: unknown): string | undefined {
  const isPlain = typeof value === "boolean" || Number.isSafeInteger(value);
  return isPlain ? JSON.stringify(value) : exactText(value);
}
