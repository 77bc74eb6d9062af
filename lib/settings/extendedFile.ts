/** The setting `extends`: a file with the settings that several stacks share, and how a stack's own are merged into them. */
import { resolve } from "node:path";
import { type Document, parseDocument, visit } from "yaml";
import { unsetAdvice } from "../output/advice.ts";
import {
  configFiles,
  declaredKeys,
  isCiphertext,
  readYaml,
  stackOfFile,
} from "../pulumi/projectFiles.ts";
import { UserError } from "../system/errors.ts";
import { isMap, isNestedTooDeeply, nestingError, parseJson } from "../system/json.ts";
import { expandHome, sizeOf } from "../system/localFiles.ts";
import { secretArguments } from "./arguments.ts";
import { table } from "./table.ts";
import type { Setting } from "./values/kinds.ts";
import { quote } from "./values/reader.ts";

/** By key, without the project's namespace. A map may also be a string of JSON, as Pulumi passes it. */
type Config = Readonly<Record<string, unknown>>;

export interface ConfigFile {
  readonly file: string;
  readonly config: Config;
}

/** @throws UserError if the file is missing, or has anything that cannot be shared. */
export function readExtendedFile(file: string): ConfigFile {
  const path = expandHome(file);
  if (typeof sizeOf(path) !== "number") {
    throw new UserError(
      `extends must be the path of a file, from the folder of Pulumi.yaml, but is ${quote(file)}, which is no file.`,
    );
  }
  if (configFiles().some((other) => resolve(other) === resolve(path))) {
    throw new UserError(
      `extends is ${quote(file)}, but a file of that name is deployed as stack ${stackOfFile(path)}; put the shared ` +
        "settings into a file with another name, such as common.yaml.",
    );
  }
  const entries = Object.entries(sectionConfigOf(file, readYaml(path))).map(
    ([key, value]) => [key.replace(/^serf:/, ""), value] as const,
  );
  for (const [key, value] of entries) {
    const reason = whyNotShared(key, value);
    if (reason !== undefined) throw new UserError(`${file} has ${key}, ${reason}.`);
  }
  return { file, config: Object.fromEntries(entries.filter(([, value]) => value !== null)) };
}

/** No error quotes the file, since the setting may name one with secrets. */
function sectionConfigOf(file: string, text: string): Config {
  const document = parseDocument(text, { merge: true });
  const [error] = document.errors;
  if (error !== undefined) {
    const problem = error.code.toLowerCase().replaceAll("_", " ");
    throw new UserError(`${file} is not YAML: ${problem} in line ${error.linePos![0].line}.`);
  }
  const content = contentAsSpelled(file, document) ?? { config: null };
  const config = isMap(content) && content["config"] !== undefined && (content["config"] ?? {});
  const isSetting = (key: string) => key.startsWith("serf:") || Object.hasOwn(table, key);
  if (isMap(config) && !Object.keys(content).some(isSetting)) return config;
  throw new UserError(
    `${file} must have the form of a stack's file, with all settings indented below the line \`config:\`.`,
  );
}

/** Pulumi never reads the file, so a value such as 1.10, 0022 or True can stay the string that the user has written. */
function contentAsSpelled(file: string, document: Document): unknown {
  visit(document, {
    Scalar(_, scalar) {
      const { value, source } = scalar;
      if (typeof value !== "number" && typeof value !== "boolean") return;
      const isFraction = typeof value === "number" && !Number.isSafeInteger(value);
      if (isFraction || String(value) !== source) scalar.value = source;
    },
  });
  let content: unknown;
  try {
    content = document.toJS();
  } catch (error) {
    throw new UserError(`${file} is not YAML: ${(error as Error).message}.`);
  }
  if (isNestedTooDeeply(content)) throw new UserError(`${nestingError(file)}.`);
  return content;
}

function whyNotShared(key: string, value: unknown): string | undefined {
  if (key === "extends") return "but only a stack's file can extend another one";
  if (secretArguments.includes(key) || isEncrypted(value))
    return "but each stack encrypts its own secrets; set it in the stacks' files, with `--secret`";
  const isUsersOwn =
    !Object.hasOwn(table, key) &&
    declaredKeys().some((declared) => [key, `serf:${key}`].includes(declared));
  if (key.includes(":") || isUsersOwn)
    return "which is no setting of the cluster, so Pulumi would not find it there; move it to Pulumi.yaml or the stacks' files";
  return undefined;
}

function isEncrypted(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  return isCiphertext(value) || Object.values(value).some(isEncrypted);
}

/** Maps merge at every depth, other values replace, and `null` removes. Pulumi turns a whole setting's `null` into "". */
export function mergeConfigs(extended: Config, own: Config): Config {
  const changes = Object.entries(expanded(own)).map(
    ([key, value]) => [key, value === "" ? null : value] as const,
  );
  return mergeMaps(expanded(extended), Object.fromEntries(changes));
}

function mergeMaps(base: Config, changes: Config): Config {
  const merged = new Map(Object.entries(base));
  for (const [key, change] of Object.entries(changes)) {
    const previous = merged.get(key);
    if (change === null) merged.delete(key);
    else
      merged.set(key, isMap(change) ? mergeMaps(isMap(previous) ? previous : {}, change) : change);
  }
  return Object.fromEntries(merged);
}

/** With maps and lists parsed, and with each group that is written as its count turned into a map. */
function expanded(config: Config): Config {
  const settings: Readonly<Record<string, Setting<unknown>>> = table;
  const entries = Object.entries(config).map(([key, written]) => {
    const isJson = typeof written === "string" && (settings[key]?.type ?? "string") !== "string";
    const value = isJson ? (parseJson(written) ?? written) : written;
    return [key, key === "groups" && isMap(value) ? withCounts(value) : value] as const;
  });
  return Object.fromEntries(entries);
}

function withCounts(groups: Config): Config {
  const entries = Object.entries(groups).map(
    ([name, group]) => [name, group === null || isMap(group) ? group : { count: group }] as const,
  );
  return Object.fromEntries(entries);
}

/** Adds to a validation error which of the files has the value. Both may have parts of a map. */
export function locateError(error: string, extended: ConfigFile, own: ConfigFile): string {
  const [inExtended, inOwn] = [pathsIn(expanded(extended.config)), pathsIn(expanded(own.config))];
  const path = subjectOf(error, [...inExtended.keys(), ...inOwn.keys()]);
  if (path === undefined) return error;
  const isReplaced = inOwn.has(path) && !isMap(inOwn.get(path));
  const files = [
    ...(inOwn.has(path) ? [own.file] : []),
    ...(inExtended.has(path) && !isReplaced ? [extended.file] : []),
  ];
  // `pulumi config rm` would not reach these.
  const advised = [...inExtended.keys()].reduce(
    (text, key) =>
      inOwn.has(key)
        ? text
        : text.replace(
            unsetAdvice(key),
            () => `remove ${key} there, or set it to null in ${own.file}`,
          ),
    error,
  );
  const replacesList = isReplaced && Array.isArray(inExtended.get(path));
  const note = replacesList ? `; this list replaces the whole one in ${extended.file}` : "";
  return `in ${files.join(" and ")}, ${advised}${note}`;
}

/** Each value and each map, by its path. */
function pathsIn(map: Config, prefix = ""): Map<string, unknown> {
  return new Map(
    Object.entries(map).flatMap(([key, value]) => [
      [prefix + key, value] as const,
      ...(isMap(value) ? pathsIn(value, `${prefix}${key}.`) : []),
    ]),
  );
}

/** An error begins with the path of its setting, which may be one that is missing below a map. */
function subjectOf(error: string, paths: readonly string[]): string | undefined {
  return paths
    .filter((path) => error.startsWith(path) && /^[^\w-]/.test(error.slice(path.length)))
    .sort((a, b) => b.length - a.length)[0];
}
