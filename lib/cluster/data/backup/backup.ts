/** Writes the volumes of a group to a file, as they are at one moment. */
import { spawn } from "node:child_process";
import { createWriteStream } from "node:fs";
import { rename, rm, writeFile } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import { putFiles } from "../../../docker/archive.ts";
import type { Engine } from "../../../docker/engine.ts";
import { engineInfo } from "../../../docker/engineInfo.ts";
import type { FoundVolume } from "../../../docker/found.ts";
import { UserError } from "../../../system/errors.ts";
import { printNote } from "../../../output/printable.ts";
import { imageFolderLabel, pathLabel } from "../../../naming/labels.ts";
import type { Claim } from "../claim.ts";
import { type Manifest, manifestFile, rootFolder, verifyArchive } from "./archive.ts";
import { omissionsOf, runAttributes, withoutAcl } from "./attributes.ts";
import { parseIdMap } from "./owners.ts";
import { editEntries } from "./tarEntries.ts";
import { copy, type VolumeAccess, withVolumes } from "./transfer.ts";
import { archivedName } from "./volumeNames.ts";
import { whilePaused } from "./writers.ts";

export interface BackupSource extends VolumeAccess {
  readonly group: string;
  readonly volumes: readonly (FoundVolume & { readonly mountedAt?: string | undefined })[];
}

/** The file exists only once the backup is complete and verified, and is never overwritten. */
export async function writeBackup(
  source: BackupSource,
  file: string,
  signal: AbortSignal,
): Promise<void> {
  const partial = `${file}.${process.pid}.partial`;
  const keep = removeIfKilled(partial);
  try {
    await writeArchive(source, partial, signal);
    await verifyArchive(partial, "no backup was written");
  } catch (error) {
    await rm(partial, { force: true });
    // A terminal's Ctrl-C also ends the docker client, whose error would hide the cause.
    signal.throwIfAborted();
    throw error;
  } finally {
    keep();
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
}

/** Leaves that to a shell, whose input ends with this process. @returns the function that calls it off. */
function removeIfKilled(file: string): () => void {
  const shell = spawn("sh", ["-c", 'read -r _ || rm -f -- "$0"', file], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  // The backup does not depend on it.
  for (const emitter of [shell, shell.stdin]) emitter.on("error", () => undefined);
  return () => void shell.stdin.end("\n");
}

/** The volumes on one engine. */
interface Part {
  readonly engine: Engine;
  readonly volumes: readonly FoundVolume[];
  /** The image that pauses writers and copies attributes, or why the engine cannot have it. */
  readonly image: string | Error;
}

/** A part with the container through which it is copied. */
type OpenPart = Part & { readonly container: string };

async function writeArchive(
  source: BackupSource,
  file: string,
  signal: AbortSignal,
): Promise<void> {
  const parts: Part[] = [];
  for (const volumes of Map.groupBy(source.volumes, ({ engine }) => engine.name).values()) {
    const { engine } = volumes[0]!;
    // Where no writer runs, a backup without attributes is better than none.
    const image = await source.provideImage(engine).catch((error: unknown) => error as Error);
    signal.throwIfAborted();
    parts.push({ engine, volumes, image });
  }
  const written = parts.map((part) => ({
    ...part,
    volumes: part.volumes.map(({ name }) => name),
    signal,
  }));
  const unchanged: boolean[] = [];
  await withContainers(source, parts, (open) =>
    whilePaused(written, source.claim, async () => {
      for (const position of open.keys())
        unchanged.push(await copyPart(source, open, position, file, signal));
    }),
  );
  // Last, since a container that has run explains it better.
  if (unchanged.every(Boolean)) return;
  throw new UserError(
    `A file of ${source.group} changed during the copy, for example through \`docker exec\`, so no backup was written. Try again.`,
  );
}

function withContainers<T>(
  source: BackupSource,
  [part, ...others]: readonly Part[],
  work: (open: readonly OpenPart[]) => Promise<T>,
): Promise<T> {
  if (part === undefined) return work([]);
  const { engine, volumes, image } = part;
  return withVolumes(
    engine,
    source.claim,
    new Map(volumes.map(({ name }) => [archivedName(source, source.group, name), name])),
    (container) =>
      withContainers(source, others, (open) => work([{ ...part, container }, ...open])),
    image instanceof Error ? undefined : { image, command: ["save"] },
  );
}

/** @returns false if a file is known to have changed meanwhile. */
async function copyPart(
  source: BackupSource,
  parts: readonly OpenPart[],
  position: number,
  file: string,
  signal: AbortSignal,
): Promise<boolean> {
  const { group } = source;
  const { engine, volumes, image, container } = parts[position]!;
  const { fingerprint, ...details } =
    image instanceof Error
      ? withoutAttributes(image)
      : await saveAttributes(engine, source.claim, container, signal);
  for (const omission of details.omissions ?? []) printNote(omission);
  const manifest: Manifest = {
    ...(parts.length === 1 ? { format: 1 } : { format: 2, part: position, parts: parts.length }),
    group,
    engine: engine.name,
    volumes: volumes.map(({ name, labels }) => ({
      name: archivedName(source, group, name),
      path: labels[pathLabel],
      imageFolder: labels[imageFolderLabel],
      mountedAt: source.volumes.find((volume) => volume.name === name)?.mountedAt,
      group,
    })),
    ...details,
  };
  await putFiles(engine, container, [{ path: manifestFile, content: JSON.stringify(manifest) }]);
  await copy(engine, [`${container}:/${rootFolder}`, "-"], ({ stdout }) => {
    const isLast = position === parts.length - 1;
    const entries = isLast ? stdout : editEntries(stdout, (owner) => owner, true);
    // Streams of gzip that follow each other are read as one.
    const flags = position === 0 ? "w" : "a";
    const output = createWriteStream(file, { flags, mode: 0o600, flush: true });
    // The fastest level, since the writers are paused meanwhile.
    return pipeline(entries, createGzip({ level: 1 }), output, { signal });
  });
  if (fingerprint === undefined) return true;
  return (await runAttributes(engine, container, signal)).fingerprint === fingerprint;
}

type Details = Pick<Manifest, "hasAttributes" | "omissions" | "idMaps"> & {
  readonly fingerprint?: number;
};

async function saveAttributes(
  engine: Engine,
  claim: Claim,
  container: string,
  signal: AbortSignal,
): Promise<Details> {
  const { remapsUsers } = await engineInfo(engine);
  try {
    const report = await runAttributes(engine, container, signal);
    const idMaps = { uid: parseIdMap(report.uidMap), gid: parseIdMap(report.gidMap) };
    return {
      fingerprint: report.fingerprint,
      hasAttributes: report.copied.count > 0,
      omissions: omissionsOf(report),
      // A rootless engine has maps too, but archives the IDs that containers see.
      ...(remapsUsers && { idMaps }),
    };
  } catch (error) {
    signal.throwIfAborted();
    await claim.confirm();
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
