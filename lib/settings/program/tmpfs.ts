import { join } from "node:path/posix";
import { isAtOrBelow } from "../values/paths.ts";
import type { ContainerOptions } from "./containerOptions.ts";
import type { SourceFile } from "./fileRules.ts";

export interface MountOptions {
  readonly volumes: Readonly<Record<string, string>>;
  readonly sharedVolumes?: Readonly<Record<string, string>>;
  readonly containerOptions: ContainerOptions;
}

/**
 * Docker copies into a container before it starts, and mounts an empty tmpfs over that when it starts.
 *
 * @param others what is copied beside the files.
 * @returns errors without the key of the app or the workload.
 */
export function tmpfsErrors(
  { volumes, sharedVolumes = {}, containerOptions }: MountOptions,
  files: readonly SourceFile[],
  others: readonly { readonly what: string; readonly path: string }[] = [],
): string[] {
  const copied = [...others, ...files.map(({ path }) => ({ what: "the file", path }))];
  const folders = [volumes, sharedVolumes].flatMap(Object.values<string>);
  return Object.keys(containerOptions.tmpfs ?? {}).flatMap((tmpfs) => {
    const innerVolumes = folders.filter((volume) => isAtOrBelow(volume, tmpfs));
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
