/** The settings of the volumes that belong to one app instance or one member with a workload. */
import { dirname, resolve } from "node:path/posix";
import { secretsFolder } from "../docker/secrets.ts";
import { memberProgram } from "../naming/names.ts";
import { configFolder, dataFolder, runFolder } from "../serf/config.ts";
import { absolutePath, isAtOrBelow, stringMap, successors } from "./strings.ts";
import { type Form, matching } from "./values/reader.ts";

export const volumeNamePattern = "[a-z][a-z0-9_-]{0,30}";

export const volumeName: Form<string> = {
  allowed: "up to 31 lower-case letters, digits, dashes and underscores, beginning with a letter",
  parse: matching(new RegExp(`^${volumeNamePattern}$`)),
};

export function volumeMap(
  description: string,
  change: string,
  names: Form<string>,
  paths: Form<string> = absolutePath,
) {
  return stringMap(
    { description, change, allowed: "a map from names to absolute paths in the container" },
    names,
    paths,
  );
}

export const volumeSettings = {
  volumes: volumeMap(
    "Per-instance volumes, which persist when the container is removed",
    successors,
    volumeName,
  ),
  detachedVolumes: volumeMap(
    "Previous entries of volumes or sharedVolumes whose data the app may start without. The volumes remain on the Docker engine",
    "no effect by itself",
    // A volume that an image declares is named after its folder.
    { allowed: "made of letters, digits, dashes, underscores and /", parse: matching(/^[\w/-]+$/) },
  ),
};

/** Where the stack puts files in a member; see docker/workload.Dockerfile. Most images link /var/run to /run. */
const stackPaths = [
  dirname(configFolder),
  dataFolder,
  runFolder,
  `/var${runFolder}`,
  secretsFolder,
  memberProgram,
  "/usr/local/bin/serf",
];

/** A member's mounts are compared with those that the engine reports, which has normalized their paths. */
const memberFolder: Form<string> = {
  allowed: "an absolute path below /, without a colon",
  parse: (text) => (/^\/[^:]+$/.test(text) ? resolve(text) : undefined),
};

export const workloadVolumes = volumeMap(
  "Each member's own volumes, which persist when its container is removed",
  "the group's members are replaced",
  volumeName,
  memberFolder,
);

/** The error if several mounts have the same folder, without the key of their app or workload. */
export function duplicateFolderError(folders: readonly string[]): string | undefined {
  const duplicate = folders.find((folder, index) => folders.indexOf(folder) !== index);
  return (
    duplicate &&
    `.volumes has ${duplicate} twice, but a folder has one volume; choose another folder`
  );
}

/** Errors for the folders of a workload's volumes, without the workload's key. */
export function workloadVolumeErrors(volumes: Readonly<Record<string, string>>): string[] {
  const overlaps = Object.entries(volumes).map(([key, folder]) => {
    const taken = stackPaths.find((path) => isAtOrBelow(path, folder) || isAtOrBelow(folder, path));
    return (
      taken &&
      `.volumes.${key} is ${folder}, but the stack needs ${taken} in each member; choose a folder that neither holds it nor lies in it`
    );
  });
  return [duplicateFolderError(Object.values(volumes)), ...overlaps].filter(
    (error) => error !== undefined,
  );
}
