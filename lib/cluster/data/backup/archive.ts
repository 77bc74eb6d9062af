/**
 * The format of a backup: a tar archive, compressed with gzip, of this folder:
 *
 *     backup/attributes.json    if there are any; see attributes.ts
 *     backup/manifest.json
 *     backup/volumes/NAME/…
 *
 * A backup of several engines has one such part for each, one after the other, since attributes and owners are an engine's.
 */
import { createReadStream } from "node:fs";
import { normalize } from "node:path/posix";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { extract } from "tar-stream";
import { UserError } from "../../../system/errors.ts";
import { isMap, parseJson } from "../../../system/json.ts";
import type { IdMaps } from "./owners.ts";

export interface Manifest {
  /** 2 if the archive has several parts, of which a version that knows only 1 would restore the last. */
  readonly format: 1 | 2;
  /** The position of this part from 0, and the number of parts. Default: it is the only one. */
  readonly part?: number;
  readonly parts?: number;
  readonly group: string;
  /** The name of the volumes' engine. Default: the stack has one. */
  readonly engine?: string | undefined;
  readonly volumes: readonly ArchivedVolume[];
  /** Whether the archive has {@link attributesFile}. Default: no. */
  readonly hasAttributes?: boolean;
  /** What the archive does not hold, as messages. Default: nothing was checked. */
  readonly omissions?: readonly string[];
  /** The user namespace of an engine with `userns-remap`. Default: none, or unknown. */
  readonly idMaps?: IdMaps;
}

export interface ArchivedVolume {
  /** Without the stack's prefix, so that another stack can restore it: `db-1-data`. */
  readonly name: string;
  /** The folder for which the settings declared it. Default: only the image declares it. */
  readonly path?: string | undefined;
  /** The folder of an image for which it was created. Default: none, or unknown. */
  readonly imageFolder?: string | undefined;
  /** The folder at which the group had it. Default: it was not in use, or unknown. */
  readonly mountedAt?: string | undefined;
  /** Only in a restore: the name of the volume that gets its data. Default: its own. */
  readonly into?: string | undefined;
  /** The group whose data it has. Default: it was chosen by its name, so it may be another group's. */
  readonly group?: string;
}

export const rootFolder = "backup";
export const manifestFile = `${rootFolder}/manifest.json`;
export const attributesFile = `${rootFolder}/attributes.json`;
export const volumesFolder = `${rootFolder}/volumes`;

/** Whether a name without the stack's prefix could be that of a volume of this group. */
export function isNamedAfter(group: string, name: string): boolean {
  return name.startsWith(`${group}-`) && /^\d+-[\w-]+$/.test(name.slice(group.length + 1));
}

/**
 * Reads a whole archive, which verifies its checksum.
 *
 * @param outcome the end of the error message.
 * @returns the manifests of its parts.
 * @throws UserError if the file is damaged, or is not a backup.
 */
export async function verifyArchive(
  file: string,
  outcome = "nothing was restored",
): Promise<[Manifest, ...Manifest[]]> {
  const entries = extract();
  const manifests: Manifest[] = [];
  const readEntries = async () => {
    for await (const entry of entries) {
      const path = normalize(entry.header.name).replace(/\/$/, "");
      if (path === manifestFile) manifests.push(parseManifest(await text(entry)));
      else if (isExpected(path, manifests.at(-1))) entry.resume();
      else throw new Error(`it has the entry ${JSON.stringify(path)}`);
    }
  };
  // The reader's error comes first: the pipeline then reports only that it was closed.
  const results = await Promise.allSettled([
    readEntries(),
    pipeline(createReadStream(file), createGunzip(), entries),
  ]);
  const failure = results.find((result) => result.status === "rejected");
  const reason = failure ? (failure.reason as Error).message : whyIncomplete(manifests);
  if (reason === undefined) return manifests as [Manifest, ...Manifest[]];
  throw new UserError(`${file} is not a complete backup (${reason}), so ${outcome}.`);
}

function whyIncomplete(manifests: readonly Manifest[]): string | undefined {
  if (manifests.length === 0) return "it has no manifest";
  const isInPlace = ({ group, part = 0, parts = 1 }: Manifest, position: number) =>
    group === manifests[0]!.group && part === position && parts === manifests.length;
  return manifests.every(isInPlace) ? undefined : "the part of an engine is missing or misplaced";
}

function isExpected(path: string, manifest: Manifest | undefined): boolean {
  const isInVolume = ({ name }: ArchivedVolume) =>
    `${path}/`.startsWith(`${volumesFolder}/${name}/`);
  return (
    [rootFolder, attributesFile, volumesFolder].includes(path) ||
    (manifest?.volumes.some(isInVolume) ?? false)
  );
}

/** @throws Error unless the text is a manifest whose volumes are all those of apps. */
function parseManifest(json: string): Manifest {
  const parsed = parseJson(json);
  const manifest = isMap(parsed) ? parsed : {};
  const {
    format,
    group,
    engine = "",
    volumes,
    hasAttributes = false,
    omissions = [],
    idMaps,
  } = manifest;
  const isText = (value: unknown) => typeof value === "string";
  const isListOf = (value: unknown, isItem: (item: unknown) => boolean) =>
    Array.isArray(value) && value.every(isItem);
  const isVolume = (volume: unknown) => {
    const {
      name,
      path = "",
      imageFolder = "",
      mountedAt = "",
      group: owner,
    } = isMap(volume) ? volume : {};
    if (!isText(group) || !isText(name) || ![path, imageFolder, mountedAt].every(isText))
      return false;
    // A group can keep mounting a volume that is named after a removed one.
    return owner === undefined
      ? isNamedAfter(group, name)
      : owner === group && /^[\w-]+-\d+-[\w-]+$/.test(name);
  };
  const isIdMap = (ranges: unknown) =>
    isListOf(
      ranges,
      (range) =>
        isListOf(range, (id) => Number.isSafeInteger(id)) && (range as unknown[]).length === 3,
    );
  const isValid =
    (format === 1 || format === 2) &&
    /^[\w-]+$/.test(String(group)) &&
    isText(engine) &&
    isListOf(volumes, isVolume) &&
    (volumes as unknown[]).length > 0 &&
    typeof hasAttributes === "boolean" &&
    isListOf(omissions, isText) &&
    (idMaps === undefined || (isMap(idMaps) && isIdMap(idMaps["uid"]) && isIdMap(idMaps["gid"])));
  if (isValid) return parsed as Manifest;
  throw new Error("its manifest is invalid, or from a newer version");
}
