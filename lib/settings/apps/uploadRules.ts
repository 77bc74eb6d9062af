/** Where an app's files and secrets cannot be: below a tmpfs, in a host folder, or, with some sizes, in a Swarm service. */
import { normalize } from "node:path/posix";
import { secretsFolder } from "../../docker/secrets.ts";
import { filesErrors, type LocalFiles, type SourceFile } from "../program/fileRules.ts";
import { tmpfsErrors } from "../program/tmpfs.ts";
import { isAtOrBelow } from "../values/paths.ts";
import type { Settings } from "../types.ts";
import { secretsOf } from "../program/usedSecrets.ts";
import type { App } from "./app.ts";
import type { AppGroup } from "./groups.ts";

/** In kB; MaxConfigSize in SwarmKit's manager/controlapi/config.go. */
const swarmConfigLimit = 1000;

/** Without the app's key prefix. */
export function uploadErrors(app: App, settings: Settings, facts: LocalFiles): string[] {
  return filesErrors(app.files, facts, (files) =>
    settings.swarm === "services"
      ? swarmErrors(app, files, settings)
      : [...hostFolderErrors(app, files), ...hiddenErrors(app, files)],
  );
}

export function tmpfsWarnings({ name, app }: AppGroup): string[] {
  if (app === undefined || secretsOf(app).length === 0) return [];
  return Object.keys(app.containerOptions.tmpfs ?? {})
    .filter((path) => normalize(`${path}/`) === "/var/run/")
    .map(
      (path) =>
        `groups.${name}.app.containerOptions.tmpfs has ${path}, which in most images is a link to /run and then hides ` +
        `${secretsFolder}; mount a folder below it instead, such as /var/run/app.`,
    );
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

function hostFolderErrors({ hostFolders }: App, files: readonly SourceFile[]): string[] {
  const onHost = files.find(({ path }) =>
    Object.keys(hostFolders).some((folder) => isAtOrBelow(path, folder)),
  );
  if (onHost === undefined) return [];
  return [
    `files has ${onHost.path}, which lies in one of hostFolders, and would be written to the host; remove one of them`,
  ];
}

function hiddenErrors(app: App, files: readonly SourceFile[]): string[] {
  return tmpfsErrors(app, files, [
    ...secretsOf(app).map((name) => ({ what: "the secret", path: `${secretsFolder}/${name}` })),
    ...(app.assets === undefined ? [] : [{ what: "the assets in", path: app.assets }]),
  ]);
}
