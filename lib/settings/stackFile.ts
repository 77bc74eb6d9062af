/** Errors in a stack's configuration file that Pulumi does not report. */
import { existsSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { type Document, isPair, isScalar, parse, parseDocument, visit } from "yaml";
import { readYaml } from "../pulumi/projectFiles.ts";
import { tryOrUndefined } from "../system/errors.ts";
import { isMap } from "../system/json.ts";
import { plainSecretsError } from "./secrets.ts";
import { table } from "./table.ts";
import { readAll } from "./values/kinds.ts";
import { SettingsReader } from "./values/reader.ts";
import { mergeConfigs, readExtendedFile } from "./extendedFile.ts";

/**
 * @param overwritten a setting that is about to be set or removed, which is how a user corrects it.
 * @throws UserError when the file is not in UTF-8.
 */
export function stackFileErrors(file: string, overwritten?: string): string[] {
  return existsSync(file) ? errorsIn(file, readYaml(file), overwritten) : [];
}

/** Other top-level keys are allowed: they may be the user's own, for example a map that `config` merges. */
export function errorsIn(file: string, text: string, overwritten?: string): string[] {
  const misplaced = topLevelKeys(text)
    .filter((key) => key.includes(":") || key in table)
    .map(
      (key) =>
        `${file} has ${key} outside of its section config, where Pulumi ignores it; move it, indented, below the ` +
        "line `config:`",
    );
  const changed = respellingsIn(text).filter(
    ({ setting }) => !overwritten || !`${setting}.`.startsWith(`${overwritten}.`),
  );
  return [...misplaced, ...changed.map(({ message }) => `in ${file}, ${message}`)];
}

/**
 * Pulumi reports all of `secrets` as encrypted if one entry is. Only the program refuses the others, so that they can be set
 * again, one after the other.
 */
export function partlyEncryptedErrors(file: string): string[] {
  const { config } = contentOf(existsSync(file) ? readYaml(file) : "");
  const secrets = isMap(config) ? (config["serf:secrets"] ?? config["secrets"]) : undefined;
  const entries = Object.entries(isMap(secrets) ? secrets : {});
  // An encrypted value is a map with the key `secure`.
  const plain = entries.filter(([, value]) => !isMap(value)).map(([name]) => name);
  return plain.length > 0 && plain.length < entries.length ? [plainSecretsError(plain)] : [];
}

/** Leaves out the errors about a value that YAML has respelled, whose cause is among the errors too. */
export function withoutFollowUps(errors: readonly string[]): string[] {
  const respelled = errors.map((error) => /, (\S+) has \S+, which YAML turns/.exec(error)?.[1]);
  return errors.filter((error) => !respelled.includes(error.replace(/\[\d+\]| .*/gs, "")));
}

function topLevelKeys(text: string): string[] {
  return Object.keys(contentOf(text));
}

function contentOf(text: string): Readonly<Record<string, unknown>> {
  // Pulumi reports invalid YAML.
  const content = tryOrUndefined(() => parse(text, { merge: true }) as unknown);
  return isMap(content) ? content : {};
}

interface Respelling {
  readonly setting: string;
  readonly message: string;
}

/** The unquoted values that Pulumi would alter, such as 007 to 7. */
export function respellingsIn(text: string): Respelling[] {
  if (topLevelKeys(text).length === 0) return [];
  const document = parseDocument(text, { merge: true });
  return [...emptyKeysIn(document), ...respelledValuesIn(document)];
}

/** Beside `extends`, a key whose lines are all commented out would remove the shared value. Pulumi respells it as `null`. */
function emptyKeysIn(document: Document): Respelling[] {
  const isExtending = ["serf:extends", "extends"].some((key) => document.getIn(["config", key]));
  const found: Respelling[] = [];
  visit(isExtending ? document : null, {
    Pair(_, { key, value }, path) {
      const isEmpty = value === null || (isScalar(value) && value.value === null && !value.source);
      const keys = [...keysOf(path), String(key)];
      if (!isEmpty || keys[0] !== "config") return;
      const setting = settingAt(keys);
      const message = `${setting} has no value; delete that line to keep the shared value, or write null to remove it`;
      found.push({ setting, message });
    },
  });
  return found;
}

function keysOf(path: readonly unknown[]): string[] {
  return path.filter(isPair).map(({ key }) => String(key));
}

function settingAt(keys: readonly string[]): string {
  return keys.join(".").replace(/^config\.(serf:)?/, "");
}

/**
 * Only the file has the original spelling. The settings table decides where that matters: wherever it accepts the quoted
 * value too, and reads something else from it.
 */
function respelledValuesIn(document: Document): Respelling[] {
  const respelled: { scalar: { value: unknown }; source: string; keys: string[] }[] = [];
  visit(document, {
    Scalar(key, scalar, path) {
      const { type, tag, source = "" } = scalar;
      const value = key !== "key" && type === "PLAIN" && !tag ? pulumiValue(source) : undefined;
      if (value === undefined || String(value) === source) return;
      scalar.value = value;
      respelled.push({ scalar, source, keys: keysOf(path) });
    },
  });
  if (respelled.length === 0) return [];
  const unquoted = readConfig(document);
  return respelled.flatMap(({ scalar, source, keys }) => {
    const { value } = scalar;
    scalar.value = source;
    const quoted = readConfig(document);
    scalar.value = value;
    const isAccepted = quoted.errors.every((error) => unquoted.errors.includes(error));
    if (!isAccepted || isDeepStrictEqual(quoted.values, unquoted.values)) return [];
    const setting = settingAt(keys);
    const message = `${setting} has ${source}, which YAML turns into ${String(value)}; quote it`;
    return { setting, message };
  });
}

function readConfig(document: Document) {
  const { config } = document.toJS() as { readonly config?: unknown };
  const entries = Object.entries(isMap(config) ? config : {});
  const own = Object.fromEntries(entries.map(([key, value]) => [key.replace(/^serf:/, ""), value]));
  // The table does not read a part of a setting whose other parts are missing. The file's own errors are reported elsewhere.
  const file = own["extends"];
  const extended = typeof file === "string" && tryOrUndefined(() => readExtendedFile(file));
  const reader = new SettingsReader(extended ? mergeConfigs(extended.config, own) : own);
  return { values: readAll(table, reader), errors: reader.errors };
}

/**
 * The number or boolean that Pulumi makes of an unquoted value; undefined for a string.
 *
 * Source: https://github.com/go-yaml/yaml/blob/v3/resolve.go
 */
function pulumiValue(source: string): number | boolean | undefined {
  if (/^(True|TRUE|False|FALSE)$/.test(source)) return /^t/i.test(source);
  const [, sign, digits] = /^([-+]?)([\d.].*)$/.exec(source) ?? [];
  const number = Number(digits?.replaceAll("_", "").replace(/^0(?=[0-7]+$)/, "0o"));
  if (!Number.isFinite(number)) return undefined;
  return sign === "-" ? -number : number;
}
