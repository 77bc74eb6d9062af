/** The settings of the volumes that belong to one app instance or one member with a workload. */
import { absolutePath, stringMap, successors } from "./strings.ts";
import { type Form, matching } from "./values/reader.ts";

export const volumeNamePattern = "[a-z][a-z0-9_-]{0,30}";

export const volumeName: Form<string> = {
  allowed: "up to 31 lower-case letters, digits, dashes and underscores, beginning with a letter",
  parse: matching(new RegExp(`^${volumeNamePattern}$`)),
};

export function volumeMap(description: string, change: string, names: Form<string>) {
  return stringMap(
    { description, change, allowed: "a map from names to absolute paths in the container" },
    names,
    absolutePath,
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
