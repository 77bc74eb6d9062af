/** The settings of the volumes that belong to one app instance or one member with a workload. */
import { resolve } from "node:path/posix";
import { absolutePath } from "../values/paths.ts";
import { stringMap } from "../values/strings.ts";
import { successors } from "../values/effects.ts";
import { type Form, matching } from "../values/reader.ts";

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
    "Previous entries of volumes or sharedVolumes, or paths of host folders, whose data the app may start without. The data is not deleted",
    "no effect by itself",
    // A volume that an image declares is named after its folder.
    {
      allowed: "made of letters, digits, dashes, underscores and /, or an absolute path",
      parse: matching(/^([\w/-]+|\/[^:]*)$/),
    },
  ),
};

const memberVolumes = volumeMap(
  "Each member's own volumes, which persist when its container is removed",
  "the group's members are replaced",
  volumeName,
  { allowed: "an absolute path below /, without a colon", parse: matching(/^\/[^:]+$/) },
);

/** A member's mounts are compared with those that the engine reports, which has normalized their paths. */
export const workloadVolumes: typeof memberVolumes = {
  ...memberVolumes,
  read: (...args) =>
    Object.fromEntries(
      Object.entries(memberVolumes.read(...args)).map(([key, folder]) => [key, resolve(folder)]),
    ),
};

/** The error if several mounts have the same folder, without the key of their app or workload. */
export function duplicateFolderError(folders: readonly string[]): string | undefined {
  const duplicate = folders.find((folder, index) => folders.indexOf(folder) !== index);
  return (
    duplicate &&
    `.volumes has ${duplicate} twice, but a folder has one volume; choose another folder`
  );
}
