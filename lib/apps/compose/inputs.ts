/**
 * Finds the files that Compose reads while it loads a project. Its output has their content, but not their names, so this
 * follows the same references. One that it cannot follow is reported as unknown.
 */
import { delimiter, dirname, isAbsolute, resolve } from "node:path";
import { parseAllDocuments } from "yaml";
import { mayBeIgnored } from "../../system/gitIgnore.ts";
import { isMap } from "../../system/json.ts";
import { expandHome, readText, realPath } from "../../system/localFiles.ts";
import { EnvFormatError, parseEnvFile } from "../../settings/program/envFormat.ts";
import { expand } from "../../settings/program/expansion.ts";

export interface Input {
  /** The file that refers to it. */
  readonly referrer: string;
  /** What it is to that file, such as `include`. */
  readonly key: string;
  /** Undefined if the reference cannot be followed, for example because it has a variable or is a URL. */
  readonly path: string | undefined;
}

export interface Inputs {
  /** The files that Compose reads to load a project. */
  readonly inputs: readonly Input[];
  /** The content of those that are Compose files, without the values of variables. */
  readonly documents: readonly unknown[];
  /** The paths of those that Git ignores, by their documents. Default: none. */
  readonly ignored?: ReadonlyMap<unknown, string>;
}

/** In Compose's order of preference. */
const defaultNames = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];

/** @param named the files on the command line. The user has asked for them, but not for what they link to. */
export function findInputs(named: readonly string[], envFiles: readonly string[] = []): Inputs {
  const search = new Search();
  const files = named.length > 0 ? named : search.findFiles(envFiles);
  const folder = dirname(files[0] ?? resolve(defaultNames[0]!));
  for (const file of files) {
    if (!named.includes(file) || realPath(file) !== file) search.add(file, "file", file);
    search.follow(file, folder);
  }
  for (const place of new Set([folder, resolve()])) search.addDotEnv(files[0] ?? folder, place);
  for (const file of envFiles) search.add(files[0] ?? folder, "--env-file", file);
  return { inputs: search.inputs, documents: search.documents, ignored: search.ignored };
}

/** The Compose files of a project: those that are named, or else those that Compose finds. */
export function composeFiles(
  named: readonly string[],
  envFiles: readonly string[] = [],
): readonly string[] {
  return named.length > 0 ? named : new Search().findFiles(envFiles);
}

class Search {
  readonly inputs: Input[] = [];
  readonly documents: unknown[] = [];
  readonly ignored = new Map<unknown, string>();
  readonly #followed = new Set<string>();

  add(referrer: string, key: string, path: string | undefined): void {
    this.inputs.push({ referrer, key, path });
  }

  addDotEnv(referrer: string, folder: string): void {
    for (const file of existing([".env"], folder)) this.add(referrer, ".env", file);
  }

  /** The files that Compose takes if the command line names none. */
  findFiles(envFiles: readonly string[]): string[] {
    const hasList = (file: string) => /^[^#\n]*COMPOSE_FILE/m.test(readText(file) ?? "");
    const dotEnv = envFiles.findLast(hasList) ?? envFiles[0] ?? resolve(".env");
    const variables = { ...variablesIn(dotEnv), ...process.env };
    const { COMPOSE_FILE: listed, COMPOSE_PATH_SEPARATOR: separator = delimiter } = variables;
    if (listed) return this.#locate(dotEnv, "COMPOSE_FILE", listed.split(separator), resolve());
    if (listed === undefined && hasList(dotEnv)) this.add(dotEnv, "COMPOSE_FILE", undefined);
    return defaultFiles(resolve());
  }

  /** @param folder where the file's relative paths start. */
  follow(file: string, folder: string, isIncluded = false): void {
    const visit = JSON.stringify([file, folder, isIncluded]);
    if (this.#followed.has(visit)) return;
    this.#followed.add(visit);
    const documents = readDocuments(file);
    if (documents === undefined) this.add(file, "file", undefined);
    for (const document of documents ?? []) {
      this.documents.push(document);
      if (mayBeIgnored(file)) this.ignored.set(document, file);
      for (const entry of listOf(field(document, "include")))
        this.#include(file, entry, folder, isIncluded);
      for (const service of servicesIn(document)) {
        const paths = listOf(field(field(service, "extends"), "file"));
        for (const base of this.#refer(file, "extends", paths, folder))
          this.follow(base, dirname(base));
      }
    }
  }

  #include(file: string, entry: unknown, folder: string, isNested: boolean): void {
    const paths = listOf(isMap(entry) ? field(entry, "path") : entry);
    const directory = listOf(field(entry, "project_directory"));
    const envFiles = listOf(field(entry, "env_file"));
    // In a nested include, Compose resolves these two from a mix of the working directory and the files' folders.
    const isRelative = (path: unknown) => typeof path !== "string" || !isAbsolute(path);
    if (isNested && [...directory, ...envFiles].some(isRelative))
      this.add(file, "include", undefined);
    const included = this.#refer(file, "include", paths, folder);
    this.#refer(file, "include", envFiles, folder);
    const ownFolders =
      directory.length > 0
        ? this.#locate(file, "include", directory, folder)
        : existing(paths.slice(0, 1), folder).map(dirname);
    for (const own of ownFolders) {
      if (envFiles.length === 0) this.addDotEnv(file, own);
      for (const next of included) this.follow(next, own, true);
    }
  }

  /** Adds the files that the paths lead to, and returns them. */
  #refer(file: string, key: string, paths: readonly unknown[], folder: string): string[] {
    const found = this.#locate(file, key, paths, folder);
    for (const path of found) this.add(file, key, path);
    return found;
  }

  /** Compose has loaded the project, so it has found what a path names. If this does not, the path is unknown. */
  #locate(file: string, key: string, paths: readonly unknown[], folder: string): string[] {
    return paths.flatMap((path) => {
      const found = existing([path], folder);
      if (found.length === 0) this.add(file, key, undefined);
      return found;
    });
  }
}

/** Without the paths that Compose would expand or download, even if a local file has that very name. */
function existing(paths: readonly unknown[], folder: string): string[] {
  const candidates = paths
    .filter((path) => typeof path === "string")
    .filter((path) => !/\$|:\/\/|^git@|^github\.com\//.test(path))
    // Compose leaves such a path to the system, for which `link/..` is not the folder of the link.
    .filter((path) => !(isAbsolute(path) && path.includes("/../")))
    .flatMap((path) => [path, expandHome(path)])
    .map((path) => resolve(folder, path));
  return [...new Set(candidates)].filter((path) => realPath(path) !== undefined);
}

/** The first file with a default name in a folder or above it, and its override file. */
function defaultFiles(folder: string): string[] {
  const [file] = existing(defaultNames, folder);
  if (file === undefined) return dirname(folder) === folder ? [] : defaultFiles(dirname(folder));
  const overrides = defaultNames.map((name) => name.replace(".", ".override."));
  return [file, ...existing(overrides, folder)];
}

/** A value with a reference stays as it is written. Empty if the file is missing, or in a format that only Compose reads. */
export function variablesIn(file: string): Record<string, string> {
  try {
    const entries = parseEnvFile(readText(file) ?? "").map(
      ({ name, template = "" }) => [name, expand(template, () => undefined) ?? template] as const,
    );
    return Object.fromEntries(entries);
  } catch (error) {
    if (error instanceof EnvFormatError) return {};
    throw error;
  }
}

/** Undefined if the file cannot be read or parsed. */
function readDocuments(file: string): unknown[] | undefined {
  const text = readText(file);
  if (text === undefined) return undefined;
  const documents = parseAllDocuments(text, { merge: true, uniqueKeys: false, logLevel: "silent" });
  // Go's parser accepts wrong indentation in quotes and brackets, which real files have.
  const hasErrors = documents.some(({ errors }) => errors.length > 0);
  if (hasErrors && /\b(include|extends)\b|\\[xuU]/.test(text)) return undefined;
  try {
    // Compose has already refused aliases that expand without bounds.
    return documents.map((document) => document.toJS({ maxAliasCount: -1 }) as unknown);
  } catch (error) {
    if (hasErrors) return [];
    throw error;
  }
}

export function field(value: unknown, key: string): unknown {
  return isMap(value) ? value[key] : undefined;
}

/** The services of a Compose file as it is written. */
export function servicesIn(document: unknown): unknown[] {
  const services = field(document, "services");
  return isMap(services) ? Object.values(services) : [];
}

function listOf(value: unknown): unknown[] {
  return [value ?? []].flat();
}
