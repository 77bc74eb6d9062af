/** Writes the volumes of an app to a file, as they are at one moment. */
import { createWriteStream } from "node:fs";
import { rename, rm, writeFile } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import { putFiles } from "../../docker/archive.ts";
import type { FoundContainer, FoundVolume } from "../../docker/found.ts";
import { pathLabel } from "../../naming/labels.ts";
import { type Manifest, manifestFile, rootFolder, verifyArchive } from "./archive.ts";
import { copy, withVolumes } from "./transfer.ts";
import { whilePaused, writersOf } from "./writers.ts";

export interface BackupSource {
  readonly group: string;
  /** The stack's prefix of names. */
  readonly prefix: string;
  /** All on the current engine. */
  readonly volumes: readonly FoundVolume[];
  /** The stack's containers on that engine. */
  readonly containers: readonly FoundContainer[];
}

/** The file exists only once the backup is complete and verified, and is never overwritten. */
export async function writeBackup(
  source: BackupSource,
  file: string,
  signal: AbortSignal,
): Promise<void> {
  const { group, prefix, volumes, containers } = source;
  const shortName = (name: string) => name.slice(prefix.length + 1);
  const manifest: Manifest = {
    format: 1,
    group,
    engine: volumes[0]!.engine?.name,
    volumes: volumes.map(({ name, labels }) => ({
      name: shortName(name),
      path: labels[pathLabel],
    })),
  };
  const partial = `${file}.${process.pid}.partial`;
  try {
    await withVolumes(
      new Map(volumes.map(({ name }) => [shortName(name), name])),
      async (container) => {
        await putFiles(container, "/", [
          { path: manifestFile, content: Buffer.from(JSON.stringify(manifest)) },
        ]);
        await whilePaused(writersOf(volumes, containers), () =>
          copy([`${container}:/${rootFolder}`, "-"], ({ stdout }) => {
            const output = createWriteStream(partial, { mode: 0o600, flush: true });
            // The fastest level, since the app is paused meanwhile.
            return pipeline(stdout, createGzip({ level: 1 }), output, { signal });
          }),
        );
      },
    );
    await verifyArchive(partial);
    // Claims the name first, since a rename overwrites. A hard link would do both, but exFAT and many shares have none.
    await writeFile(file, "", { flag: "wx" });
    await rename(partial, file);
  } finally {
    await rm(partial, { force: true });
  }
}
