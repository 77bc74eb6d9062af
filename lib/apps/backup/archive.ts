/**
 * The format of a backup: a tar archive, compressed with gzip, of this folder:
 *
 *     backup/manifest.json
 *     backup/volumes/NAME/…
 */
import { createReadStream } from "node:fs";
import { normalize } from "node:path/posix";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { extract } from "tar-stream";
import { UserError } from "../../host/errors.ts";
import { isMap, parseJson } from "../../host/json.ts";

export interface Manifest {
  readonly format: 1;
  readonly group: string;
  /** The name of the volumes' engine. Default: the stack has one. */
  readonly engine?: string | undefined;
  readonly volumes: readonly ArchivedVolume[];
}

interface ArchivedVolume {
  /** Without the stack's prefix, so that another stack can restore it: `db-1-data`. */
  readonly name: string;
  /** The folder for which the settings declared it. Default: only the image declares it. */
  readonly path?: string | undefined;
}

export const rootFolder = "backup";
export const manifestFile = `${rootFolder}/manifest.json`;
export const volumesFolder = `${rootFolder}/volumes`;

/** Whether a name without the stack's prefix is that of a volume of this group. */
export function isVolumeOf(group: string, name: string): boolean {
  return name.startsWith(`${group}-`) && /^\d+-[\w-]+$/.test(name.slice(group.length + 1));
}

/**
 * Reads a whole archive, which verifies its checksum.
 *
 * @throws UserError if the file is damaged, or is not a backup.
 */
export async function verifyArchive(file: string): Promise<Manifest> {
  const entries = extract();
  let manifest: Manifest | undefined;
  const readEntries = async () => {
    for await (const entry of entries) {
      const path = normalize(entry.header.name).replace(/\/$/, "");
      if (path === manifestFile) manifest = parseManifest(await text(entry));
      else if (isExpected(path, manifest)) entry.resume();
      else throw new Error(`it has the entry ${JSON.stringify(path)}`);
    }
  };
  // The reader's error comes first: the pipeline then reports only that it was closed.
  const results = await Promise.allSettled([
    readEntries(),
    pipeline(createReadStream(file), createGunzip(), entries),
  ]);
  const failure = results.find((result) => result.status === "rejected");
  if (failure === undefined && manifest !== undefined) return manifest;
  const reason = (failure?.reason as Error | undefined)?.message ?? "it has no manifest";
  throw new UserError(`${file} is not a complete backup (${reason}), so nothing was restored.`);
}

function isExpected(path: string, manifest: Manifest | undefined): boolean {
  const isInVolume = ({ name }: ArchivedVolume) =>
    `${path}/`.startsWith(`${volumesFolder}/${name}/`);
  return (
    [rootFolder, volumesFolder].includes(path) || (manifest?.volumes.some(isInVolume) ?? false)
  );
}

/** @throws Error unless the text is a manifest whose volumes all belong to its group. */
function parseManifest(json: string): Manifest {
  const parsed = parseJson(json);
  const { format, group, engine, volumes } = isMap(parsed) ? parsed : {};
  const isOptionalText = (value: unknown) => value === undefined || typeof value === "string";
  const isVolume = (volume: unknown) =>
    isMap(volume) &&
    typeof group === "string" &&
    typeof volume["name"] === "string" &&
    isVolumeOf(group, volume["name"]) &&
    isOptionalText(volume["path"]);
  const hasVolumes = Array.isArray(volumes) && volumes.length > 0 && volumes.every(isVolume);
  if (format === 1 && hasVolumes && isOptionalText(engine)) return parsed as Manifest;
  throw new Error("its manifest is invalid, or from a newer version");
}
