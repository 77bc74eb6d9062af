/** Rules for what is copied into an app's containers: the setting `files`, and secrets. */
import { join, normalize } from "node:path/posix";
import { secretsFolder } from "../../docker/secrets.ts";
import type { DeploymentFacts, Settings } from "../types.ts";
import { filesLimit, maxFolderFiles } from "../files.ts";
import type { App } from "./app.ts";
import { secretsOf } from "../usedSecrets.ts";
import { type AppGroup, isAtOrBelow } from "./groups.ts";

type LocalFiles = Pick<DeploymentFacts, "sizeOf" | "filesBelow">;

/** In MB. Pulumi needs about 60 times as much memory as the files have, on every run. */
const advisedSize = 10;

/** In kB; MaxConfigSize in SwarmKit's manager/controlapi/config.go. */
const swarmConfigLimit = 1000;

/** A file that an entry of `files` names, or that lies in its folder. */
interface SourceFile {
  /** The beginning of an error about the entry. */
  readonly subject: string;
  readonly isInFolder: boolean;
  /** On this machine. */
  readonly file: string;
  /** In the container. */
  readonly path: string;
  /** In bytes; undefined if it is no file. */
  readonly size: number | undefined;
}

function sourceFiles({ files }: App, facts: LocalFiles): SourceFile[] {
  const { sizeOf = () => 1, filesBelow = () => [] } = facts;
  return Object.entries(files).flatMap(([target, entry]) => {
    const isInFolder = sizeOf(entry) === "folder";
    const places = isInFolder
      ? filesBelow(entry).map((name) => ({ file: `${entry}/${name}`, path: join(target, name) }))
      : [{ file: entry, path: target }];
    return places.map(({ file, path }) => {
      const size = sizeOf(file);
      const subject = `files has ${target}: ${entry}`;
      return { subject, isInFolder, file, path, size: size === "folder" ? undefined : size };
    });
  });
}

/** Without the app's key prefix. */
export function filesErrors(app: App, settings: Settings, facts: LocalFiles): string[] {
  const files = sourceFiles(app, facts);
  const inFolders = files.filter(({ isInFolder }) => isInFolder).length;
  if (inFolders > maxFolderFiles) {
    return [
      `files has ${inFolders} files in folders, but must have at most ${maxFolderFiles}; copy them into the image instead`,
    ];
  }
  const missing = files
    .filter(({ size }) => size === undefined)
    .map(({ subject, isInFolder, file }) =>
      isInFolder
        ? `${subject}, in which ${file} is a link that leads to no file; remove the link`
        : `${subject}, but there is no such file or folder; name another`,
    );
  if (missing.length > 0) return missing;
  const megabytes = megabytesOf(files);
  if (megabytes > filesLimit) {
    return [
      `files has ${Math.ceil(megabytes)} MB, but must have at most ${filesLimit} MB; ${sizeAdvice(files)}`,
    ];
  }
  return settings.swarm === "services"
    ? swarmErrors(app, files, settings)
    : tmpfsErrors(app, files);
}

export function filesWarnings({ name, app }: AppGroup, facts: LocalFiles): string[] {
  if (app === undefined) return [];
  const files = sourceFiles(app, facts);
  const megabytes = megabytesOf(files);
  const varRun = tmpfsPaths(app).find((path) => normalize(`${path}/`) === "/var/run/");
  return [
    megabytes > advisedSize &&
      `groups.${name}.app.files has ${Math.ceil(megabytes)} MB, which the state stores for each instance. Above ` +
        `${advisedSize} MB every run gets slow and needs much memory; ${sizeAdvice(files)}.`,
    varRun !== undefined &&
      secretsOf(app).length > 0 &&
      `groups.${name}.app.containerOptions.tmpfs has ${varRun}, which in most images is a link to /run and then hides ` +
        `${secretsFolder}; mount a folder below it instead, such as /var/run/app.`,
  ].filter((warning) => warning !== false);
}

function megabytesOf(files: readonly SourceFile[]): number {
  return files.reduce((sum, { size = 0 }) => sum + size, 0) / 2 ** 20;
}

function sizeAdvice(files: readonly SourceFile[]): string {
  const [largest] = files.toSorted((a, b) => (b.size ?? 0) - (a.size ?? 0));
  return `copy ${largest!.file} into the image instead`;
}

/** Each file becomes a config of the Swarm, and each secret one of its secrets. */
function swarmErrors(app: App, files: readonly SourceFile[], { secrets }: Settings): string[] {
  const ofFiles = files
    .filter(({ size = 0 }) => size === 0 || size >= swarmConfigLimit * 1024)
    .map(
      ({ subject, file, size }) =>
        `${subject}, and ${file} has ${size!} bytes, but with swarm: services a file must have at least 1 byte and less than ` +
        `${swarmConfigLimit} kB; ${size === 0 ? "add a line break to it" : "copy it into the image instead"}`,
    );
  const ofSecrets = secretsOf(app)
    .filter((name) => secrets[name] === "")
    .map(
      (name) =>
        `secrets or secretEnvironment has ${name}, which is empty, but with swarm: services a secret must have a value; ` +
        "set one, or remove it",
    );
  return [...ofFiles, ...ofSecrets];
}

/** Docker copies into a container before it starts, and mounts an empty tmpfs over that when it starts. */
function tmpfsErrors(app: App, files: readonly SourceFile[]): string[] {
  const copied = [
    ...secretsOf(app).map((name) => ({ what: "the secret", path: `${secretsFolder}/${name}` })),
    ...files.map(({ path }) => ({ what: "the file", path })),
    ...(app.assets === undefined ? [] : [{ what: "the assets in", path: app.assets }]),
  ];
  const volumes = [app.volumes, app.sharedVolumes].flatMap(Object.values<string>);
  return tmpfsPaths(app).flatMap((tmpfs) => {
    const innerVolumes = volumes.filter((volume) => isAtOrBelow(volume, tmpfs));
    const hidden = copied.find(
      ({ path }) =>
        isAtOrBelow(path, tmpfs) && !innerVolumes.some((volume) => isAtOrBelow(path, volume)),
    );
    if (hidden === undefined) return [];
    return (
      `containerOptions.tmpfs has ${tmpfs}, which would hide ${hidden.what} ${hidden.path}; it must be a folder into which ` +
      `nothing is copied, such as ${join(tmpfs, "tmp")}`
    );
  });
}

function tmpfsPaths({ containerOptions }: App): string[] {
  return Object.keys(containerOptions.tmpfs ?? {});
}
