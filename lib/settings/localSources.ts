/**
 * The files and folders of this machine that settings read. Their content goes into the state, a saved plan or an image,
 * so none may hold the deployment's own secrets, and a review names those outside the project.
 *
 * A new setting that reads local files only has to be added to {@link localSources}.
 */
import { join, resolve } from "node:path";
import type { Engine } from "../docker/engine.ts";
import { parseEngineHost } from "../docker/host.ts";
import { contextFiles, type ImageSource } from "../docker/images/buildContext.ts";
import { sshSource } from "../docker/images/builder.ts";
import { listHandlerFolder } from "../docker/images/handlerFiles.ts";
import {
  expandHome,
  filesBelow,
  isWithin,
  readText,
  realPath,
  sizeOf,
} from "../system/localFiles.ts";
import { onOneLine } from "../output/printable.ts";
import { projectFolder } from "../pulumi/projectFiles.ts";
import { secretFileDetector, secretPlaceWithin } from "../pulumi/secretFiles.ts";
import type { AppGroup } from "./apps/groups.ts";
import { hostFoldersOf } from "./apps/mounts.ts";
import { overriddenWarnings } from "./program/envFiles.ts";
import { filesWarnings } from "./program/fileRules.ts";
import { programsOf } from "./program/program.ts";

export interface LocalSource {
  /** The setting's full key. */
  readonly setting: string;
  /** As in the setting. */
  readonly path: string;
  /**
   * `file`: only that file is read. `tree`: a file, or all files below a folder. `context`: what a build gets. `mount`: a
   * file or folder in a container, where links lead to the container's own files. `handlers`: a context whose links are followed.
   */
  readonly kind: "file" | "tree" | "context" | "handlers" | "mount";
  /** Of a context. Default: `Dockerfile`. */
  readonly dockerfile?: string | undefined;
}

/** The settings that read local files. */
interface Reading {
  readonly extends?: string | undefined;
  readonly handlerFolder?: string | undefined;
  readonly groups: readonly AppGroup[];
  readonly secrets?: Readonly<Record<string, string>>;
}

function localSources({ extends: extended, handlerFolder, groups }: Reading): LocalSource[] {
  const ofPrograms = programsOf(groups).flatMap(({ setting, program }) => [
    ...sourcesOf(`${setting}.files`, "tree", Object.values(program.files)),
    ...sourcesOf(`${setting}.envFile`, "file", program.envFile),
    ...buildSources(`${setting}.build`, program.build),
  ]);
  const ofTemplates = groups.flatMap(({ name, workload }) => {
    const paths = workload?.templates.map(({ source }) => source) ?? [];
    return sourcesOf(`groups.${name}.workload.templates`, "file", paths);
  });
  return [
    ...sourcesOf("extends", "file", [extended]),
    ...sourcesOf("handlerFolder", "handlers", [handlerFolder]),
    ...ofPrograms,
    ...ofTemplates,
  ];
}

function mountSources({ groups }: Reading): LocalSource[] {
  return groups.flatMap(({ name, app }) => {
    const paths = (app ? hostFoldersOf(app) : []).map(({ source }) => source);
    return sourcesOf(`groups.${name}.app.hostFolders`, "mount", paths);
  });
}

function buildSources(setting: string, build: ImageSource | undefined): LocalSource[] {
  if (build === undefined) return [];
  const { context: path, dockerfile, ssh = [] } = build;
  const keys = ssh.map((entry) => sshSource(entry)[1]);
  return [
    { setting, path, kind: "context", dockerfile },
    ...sourcesOf(`${setting}.ssh`, "file", keys),
  ];
}

function sourcesOf(
  setting: string,
  kind: LocalSource["kind"],
  paths: readonly (string | undefined)[],
): LocalSource[] {
  return paths.flatMap((path) => (path ? { setting, path, kind } : []));
}

const advice = {
  file: "name another file",
  tree: "name a file or folder without it, and put passwords in secrets",
  context: "name a folder without it, or exclude it in the folder's .dockerignore",
  handlers: "remove it, or exclude it in the folder's .dockerignore",
  mount: "unless you trust the app with all of them, mount only the folders that it needs.",
};

type SecretFinder = (source: LocalSource) => string | undefined;

export function secretSourceErrors(settings: Reading, secretFileIn?: SecretFinder): string[] {
  return describeSecretSources(localSources(settings), secretFileIn);
}

/** A mount copies nothing into the state or an image, and some apps need `/`, as a node exporter does. */
export function secretMountWarnings(
  settings: Reading,
  engines: readonly Engine[],
  secretFileIn?: SecretFinder,
): string[] {
  const mounts = engines.some(seesLocalFiles) ? mountSources(settings) : [];
  return describeSecretSources(mounts, secretFileIn);
}

/** An engine in a virtual machine, as with Docker Desktop, may also see this machine's files under their own paths. */
function seesLocalFiles(engine: Engine): boolean {
  const address = parseEngineHost(engine.address.host);
  return address?.kind === "unix" || /^(localhost|127\.[\d.]+|::1)$/.test(address?.hostname ?? "");
}

function describeSecretSources(
  sources: readonly LocalSource[],
  secretFileIn?: SecretFinder,
): string[] {
  return sources.flatMap((source) => {
    const file = secretFileIn?.(source);
    if (file === undefined) return [];
    const { setting, path, kind } = source;
    const which = file === expandHome(path) ? "which" : `in which ${onOneLine(file)}`;
    return (
      `${setting} reads ${path}, ${which} holds or leads to this deployment's secrets, such as its passphrase or state; ` +
      advice[kind]
    );
  });
}

/** What the validation of settings reads from this machine. The parameters are those of {@link secretFileDetector}. */
export function localFileFacts(otherSecretFiles: readonly string[], env?: NodeJS.ProcessEnv) {
  const isSecretFile = secretFileDetector(otherSecretFiles, env);
  const findInMount = (path: string) =>
    isSecretFile(path) ? path : secretPlaceWithin(path, otherSecretFiles, env);
  return {
    sizeOf,
    filesBelow,
    // An error about a secret file's content would take the place of the one that refuses the file.
    readText: (path: string) => (isSecretFile(expandHome(path)) ? "" : readText(path)),
    secretFileIn: (source: LocalSource) =>
      source.kind === "mount" ? findInMount(source.path) : findSecretFile(source, isSecretFile),
  };
}

/** The first path of a source that holds secrets. A link in a build context counts too, although it is sent as a link. */
function findSecretFile(
  source: LocalSource,
  isSecretFile: (path: string) => boolean,
): string | undefined {
  const { kind, dockerfile } = source;
  const root = expandHome(source.path);
  const found = readPaths(source).find(isSecretFile);
  if (found !== undefined || kind === "file" || kind === "tree" || sizeOf(root) !== "folder")
    return found;
  const files =
    kind === "handlers" ? listHandlerFolder(root).files : contextFiles(root, dockerfile);
  return files.map((file) => join(root, file)).find(isSecretFile);
}

/** The paths that are opened, so that links in them are followed. The first is the source itself. */
function readPaths({ path, kind, dockerfile = "Dockerfile" }: LocalSource): string[] {
  const root = expandHome(path);
  if (kind === "file" || sizeOf(root) !== "folder") return [root];
  const withRoot = (below: readonly string[]) => [root, ...below.map((file) => join(root, file))];
  if (kind === "handlers") return withRoot(listHandlerFolder(root).outwardLinks);
  return withRoot(kind === "tree" ? filesBelow(root) : [dockerfile]);
}

/** The absolute paths of the files and folders that the settings read, and of what their links lead to. */
export function sourcePaths(settings: Reading): string[] {
  const paths = localSources(settings).flatMap(readPaths);
  return paths.flatMap((path) => [resolve(path), realPath(path) ?? []].flat());
}

/** Warnings about the size and the content of the files that apps and workloads read. */
export function localFileWarnings({ groups, secrets = {} }: Reading): string[] {
  return programsOf(groups).flatMap((found) => [
    ...filesWarnings(found.setting, found.program.files, { sizeOf, filesBelow }),
    ...overriddenWarnings(found, secrets, readText),
  ]);
}

/** A sentence for each source outside the project, and for each link that leads out of both the source and the project. */
export function outsideSourceNotes(settings: Reading): string[] {
  const here = realPath(".")!;
  const project = projectFolder(here) ?? here;
  return localSources(settings).flatMap((source) => {
    const [root, ...below] = readPaths(source) as [string, ...string[]];
    const realRoot = realPath(root);
    if (realRoot === undefined) return [];
    const links = below.flatMap((path) => {
      const real = realPath(path);
      return real === undefined || isWithin(real, realRoot) ? [] : { path, real };
    });
    return [{ path: source.path, real: realRoot }, ...links]
      .filter(({ real }) => !isWithin(real, project))
      .map(({ path, real }) => {
        const place = path === real ? path : `${path} (${real})`;
        return onOneLine(`${source.setting} reads ${place}, which is outside the project.`);
      });
  });
}
