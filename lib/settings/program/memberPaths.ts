/** The paths that the stack itself uses in the container of a member with a workload. */
import { secretsFolder } from "../../docker/secrets.ts";
import { memberProgram } from "../../naming/names.ts";
import { configFolder, dataFolder, runFolder, workloadAgentFolder } from "../../serf/config.ts";
import type { SourceFile } from "./fileRules.ts";
import type { MountOptions } from "./tmpfs.ts";
import { isAtOrBelow } from "../values/paths.ts";

export const handlersPath = "/etc/serf/handlers";

export const linkFolder = "/usr/local/bin";

/** What docker/workload.Dockerfile adds to a workload's image, apart from the handlers. */
export const addedPrograms = [
  "/usr/local/libexec/serf",
  memberProgram,
  ...["serf", "member-address", "handle"].map((link) => `${linkFolder}/${link}`),
];

const reservedPaths = [
  ...addedPrograms,
  ...["hosts", "load", "prune"].map((builtIn) => `${handlersPath}/${builtIn}`),
  "/etc/serf/workload.json",
  "/etc/serf/image-handlers",
  "/etc/serf/image-files",
  configFolder,
  dataFolder,
  // In most images /var/run is a link to /run.
  ...[runFolder, secretsFolder].flatMap((path) => [path, `/var${path}`]),
];

/** The path of the stack's own that a file would be written to, or in place of whose folder it would be. */
export function reservedPathAt(path: string): string | undefined {
  // A volume can be mounted inside another, and many programs want one at /var/cache.
  if (isAtOrBelow(path, workloadAgentFolder)) return workloadAgentFolder;
  return reservedPaths.find((other) => isAtOrBelow(path, other) || isAtOrBelow(other, path));
}

/** An error for each entry of `files` that has such a file. */
export function reservedPathErrors(files: readonly SourceFile[]): string[] {
  const errors = files.flatMap(({ subject, path }) => {
    const reserved = reservedPathAt(path);
    if (reserved === undefined) return [];
    const advice = reserved.endsWith(secretsFolder) ? ", or use secrets" : "";
    return `${subject}, but the stack itself uses ${reserved} in a member; choose another path${advice}`;
  });
  return [...new Set(errors)];
}

/** An error for each volume or tmpfs that would hide such a path or lie in one, without the workload's key. */
export function reservedFolderErrors({ volumes, containerOptions }: MountOptions): string[] {
  const { tmpfs = {} } = containerOptions;
  const mounts = [
    ...Object.entries(volumes).map(([key, folder]) => [`volumes.${key} is`, folder] as const),
    ...Object.keys(tmpfs).map((folder) => ["containerOptions.tmpfs has", folder] as const),
  ];
  return mounts.flatMap(([subject, folder]) => {
    const taken = reservedPathAt(folder);
    return taken === undefined
      ? []
      : `.${subject} ${folder}, but the stack needs ${taken} in each member; choose a folder that neither holds it nor lies in it`;
  });
}
