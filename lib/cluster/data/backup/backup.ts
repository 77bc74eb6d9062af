/** Writes the volumes of a group to a file, as they are at one moment. */
import { createWriteStream } from "node:fs";
import { rename, rm, writeFile } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import { putFiles } from "../../../docker/archive.ts";
import type { Engine } from "../../../docker/engine.ts";
import { engineInfo } from "../../../docker/engineInfo.ts";
import type { FoundVolume } from "../../../docker/found.ts";
import { UserError } from "../../../host/errors.ts";
import { printNote } from "../../../host/printable.ts";
import { pathLabel } from "../../../naming/labels.ts";
import { type Manifest, manifestFile, rootFolder, verifyArchive } from "./archive.ts";
import { omissionsOf, type ProvideImage, runAttributes, withoutAcl } from "./attributes.ts";
import { parseIdMap } from "./owners.ts";
import { copy, withVolumes } from "./transfer.ts";
import { whilePaused } from "./writers.ts";

export interface BackupSource {
  readonly group: string;
  /** The stack's prefix of names. */
  readonly prefix: string;
  /** All on one engine. */
  readonly volumes: readonly FoundVolume[];
  readonly provideImage: ProvideImage;
}

/**
 * The file exists only once the backup is complete and verified, and is never overwritten.
 *
 * @returns whether all containers that were paused are running again.
 */
export async function writeBackup(
  engine: Engine,
  source: BackupSource,
  file: string,
  signal: AbortSignal,
): Promise<boolean> {
  const partial = `${file}.${process.pid}.partial`;
  let hasResumed: boolean;
  try {
    hasResumed = await writeArchive(engine, source, partial, signal);
    await verifyArchive(partial, "no backup was written");
  } catch (error) {
    await rm(partial, { force: true });
    throw error;
  }
  try {
    // Claims the name first, since a rename overwrites. A hard link would do both, but exFAT and many shares have none.
    await writeFile(file, "", { flag: "wx" });
    await rename(partial, file);
  } catch (error) {
    throw new UserError(
      `The backup is complete, but could not get its name (${(error as Error).message}); it is in ${partial}.`,
    );
  }
  return hasResumed;
}

async function writeArchive(
  engine: Engine,
  source: BackupSource,
  file: string,
  signal: AbortSignal,
): Promise<boolean> {
  const { group, prefix, volumes } = source;
  const shortName = (name: string) => name.slice(prefix.length + 1);
  const names = volumes.map(({ name }) => name);
  // A backup without attributes is better than none.
  const image = await source.provideImage().catch((error: unknown) => error as Error);
  signal.throwIfAborted();
  const program = image instanceof Error ? undefined : { image, action: "save" as const };
  const copyThrough = async (container: string) => {
    const details =
      image instanceof Error
        ? withoutAttributes(image)
        : await saveAttributes(engine, container, signal);
    for (const omission of details.omissions ?? []) printNote(omission);
    const manifest: Manifest = {
      format: 1,
      group,
      engine: volumes[0]!.engine.name,
      volumes: volumes.map(({ name, labels }) => ({
        name: shortName(name),
        path: labels[pathLabel],
        group,
      })),
      ...details,
    };
    await putFiles(engine, container, "/", [
      { path: manifestFile, content: Buffer.from(JSON.stringify(manifest)) },
    ]);
    await copy(engine, [`${container}:/${rootFolder}`, "-"], ({ stdout }) => {
      const output = createWriteStream(file, { mode: 0o600, flush: true });
      // The fastest level, since the writers are paused meanwhile.
      return pipeline(stdout, createGzip({ level: 1 }), output, { signal });
    });
  };
  return await withVolumes(
    engine,
    new Map(names.map((name) => [shortName(name), name])),
    (container) => whilePaused(engine, names, container, () => copyThrough(container)),
    program,
  );
}

type Details = Pick<Manifest, "hasAttributes" | "omissions" | "idMaps">;

async function saveAttributes(
  engine: Engine,
  container: string,
  signal: AbortSignal,
): Promise<Details> {
  const { remapsUsers } = await engineInfo(engine);
  try {
    const report = await runAttributes(engine, container, signal);
    const idMaps = { uid: parseIdMap(report.uidMap), gid: parseIdMap(report.gidMap) };
    return {
      hasAttributes: report.copied.count > 0,
      omissions: omissionsOf(report),
      // A rootless engine has maps too, but archives the IDs that containers see.
      ...(remapsUsers && { idMaps }),
    };
  } catch (error) {
    signal.throwIfAborted();
    return withoutAttributes(error as Error);
  }
}

function withoutAttributes({ message }: Error): Details {
  printNote(`ACLs and extended attributes cannot be read: ${message}`);
  return {
    omissions: [
      `The backup has no ACLs, no extended attributes, and zeros for the holes of sparse files. ${withoutAcl}`,
    ],
  };
}
