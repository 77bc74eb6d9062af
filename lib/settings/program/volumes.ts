/** The settings of the volumes that belong to one app instance or one member with a workload. */
import { basename, resolve } from "node:path/posix";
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
    {
      description,
      change,
      allowed: "a map from names to absolute paths in the container",
      sharing: "printAndCopy",
    },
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
    "The volumes and host folders whose data the app may start without, and the folders of its image that need not last. No volume is deleted",
    "an entry for a folder without a volume applies to the next containers; removing it replaces them",
    // A volume that an image declares is named after its folder.
    {
      allowed: "made of letters, digits, dashes, underscores, / and @, or an absolute path",
      parse: matching(/^([\w/@-]+|\/[^:]*)$/),
    },
  ),
};

export const workloadVolumes = volumeMap(
  "Each member's own volumes, which persist when its container is removed",
  "the group's members are replaced",
  volumeName,
  {
    allowed: "an absolute path below /, without a colon",
    // A member's mounts are compared with those that the engine reports, which has normalized their paths.
    parse: (folder) => (/^\/[^:]+$/.test(folder) ? resolve(folder) : undefined),
  },
);

type Folders = Readonly<Record<string, string>>;

interface Mounts extends Record<"volumes" | "detachedVolumes", Folders> {
  readonly sharedVolumes?: Folders;
  readonly hostFolders?: Folders;
}

/** Whether an entry of `detachedVolumes` is named after its folder, as `data` or `srv-data` is after /srv/data. */
export function namesItsFolder(key: string, folder: string): boolean {
  const words = (text: string) =>
    text
      .toLowerCase()
      .match(/[a-z\d]+/g)
      ?.join("-");
  const names = [basename(folder), folder, `${folder}-image`].map(words);
  return !/[/@]/.test(key) && names.includes(words(key));
}

/** The folders that need not last. Any other entry only gives up an earlier volume, and the folder gets a new one. */
export function scratchFolders(program: Mounts): string[] {
  const { volumes, sharedVolumes = {}, hostFolders = {}, detachedVolumes } = program;
  const mounted = [volumes, sharedVolumes].flatMap(Object.values<string>);
  const covered = [...mounted, ...Object.keys(hostFolders)].map((folder) => resolve(folder));
  const listed = Object.entries(detachedVolumes).flatMap(([key, folder]) =>
    namesItsFolder(key, folder) ? resolve(folder) : [],
  );
  return [...new Set(listed)].filter((folder) => !covered.includes(folder)).sort();
}

/** The error if several mounts have the same folder, without the key of their app or workload. */
export function duplicateFolderError(folders: readonly string[]): string | undefined {
  const normalized = folders.map((folder) => resolve(folder));
  const duplicate = normalized.find((folder, index) => normalized.indexOf(folder) !== index);
  return (
    duplicate &&
    `.volumes has ${duplicate} twice, but a folder has one volume; choose another folder`
  );
}
