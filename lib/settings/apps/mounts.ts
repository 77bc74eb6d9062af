/** The settings that mount something into an app's containers: volumes, and folders of the Docker host. */
import { absolutePath } from "../values/paths.ts";
import { newInstances } from "../values/effects.ts";
import { stringMap } from "../values/strings.ts";
import { type Form, matching } from "../values/reader.ts";
import { volumeMap, volumeName, volumeNamePattern, volumeSettings } from "../program/volumes.ts";

const sharedVolumeName: Form<string> = {
  allowed: `${volumeName.allowed}, or GROUP/NAME for another group's`,
  parse: matching(new RegExp(`^([a-z][a-z0-9-]*/)?${volumeNamePattern}$`)),
};

export const mountSettings = {
  volumes: volumeSettings.volumes,
  sharedVolumes: volumeMap(
    "Volumes shared by all instances and the release command. During a release, old and new instances use them at the " +
      "same time. The name GROUP/NAME mounts a shared volume of another group",
    newInstances,
    sharedVolumeName,
  ),
  detachedVolumes: volumeSettings.detachedVolumes,
  hostFolders: stringMap(
    {
      description: "Folders or files of the Docker host to mount into the container",
      allowed:
        "a map from absolute paths in the container to absolute paths on the host, with :ro at the end for read-only",
      sharing: "printOnly",
    },
    absolutePath,
    {
      allowed: "an absolute path on the Docker host, with :ro at the end for read-only",
      parse: matching(/^\/[^:]*(:ro)?$/),
    },
  ),
};

/** An entry of `sharedVolumes`. */
export interface SharedVolume {
  /** As in the setting: `uploads` or `web/uploads`. */
  readonly key: string;
  /** The group that the volume belongs to; undefined if that is the app's own. */
  readonly owner: string | undefined;
  /** The key in the owner's setting. */
  readonly name: string;
  readonly path: string;
}

export function sharedVolumesOf(app: {
  readonly sharedVolumes: Readonly<Record<string, string>>;
}): SharedVolume[] {
  return Object.entries(app.sharedVolumes).map(([key, path]) => {
    const [name, owner] = key.split("/").reverse();
    return { key, owner, name: name!, path };
  });
}

/** An entry of `hostFolders`. */
export interface HostFolder {
  /** In the container. */
  readonly path: string;
  /** On the Docker host. */
  readonly source: string;
  readonly isReadOnly: boolean;
}

export function hostFoldersOf(app: {
  readonly hostFolders: Readonly<Record<string, string>>;
}): HostFolder[] {
  return Object.entries(app.hostFolders).map(([path, value]) => {
    const [source, mode] = value.split(":");
    return { path, source: source!, isReadOnly: mode === "ro" };
  });
}
