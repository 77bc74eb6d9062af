/** Fills new or empty volumes from a backup. `inPlace.ts` undoes that if it fails. */
import { createReadStream } from "node:fs";
import { normalize } from "node:path/posix";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { extract } from "tar-stream";
import type { Engine } from "../../../docker/engine.ts";
import type { FoundVolume } from "../../../docker/found.ts";
import { findContainers, listVolumes } from "../../../docker/inventory.ts";
import { createVolume } from "../../../docker/requests.ts";
import { destroyCommand } from "../../../output/advice.ts";
import { UserError } from "../../../system/errors.ts";
import { onOneLine, printNote } from "../../../output/printable.ts";
import {
  groupLabel,
  hasLabels,
  imageFolderLabel,
  type Labels,
  ofAnyState,
  pathLabel,
  stackLabel,
} from "../../../naming/labels.ts";
import type { Claim } from "../claim.ts";
import { attributesFile, type Manifest, manifestFile, volumesFolder } from "./archive.ts";
import { describeFiles, runAttributes, withoutAcl } from "./attributes.ts";
import { containerId, inferIdMaps, nobody } from "./owners.ts";
import { editEntries, type FileOwner, type TarEntry } from "./tarEntries.ts";
import { copy, type VolumeAccess, withVolumes } from "./transfer.ts";
import { nameOnEngine, namesOnEngine } from "./volumeNames.ts";
import { removeIfExists } from "../../../docker/requests.ts";

export interface RestoreTarget extends VolumeAccess {
  /** The labels of new volumes. */
  readonly labels: Labels;
}

/** A part of a backup, and the engine that gets it. */
export interface RestoredPart {
  readonly engine: Engine;
  /** With the group and the volumes to restore. The archive may have more. */
  readonly manifest: Manifest;
}

/** Restores parts of a verified archive. */
export async function restoreBackup(
  file: string,
  parts: readonly RestoredPart[],
  { labels, provideImage, claim, ...prefixes }: RestoreTarget,
  signal: AbortSignal,
): Promise<void> {
  for (const { engine, manifest } of parts) {
    const volumes = new Map(
      manifest.volumes.map(({ name, into = name }) => [
        name,
        nameOnEngine(prefixes, manifest.group, into),
      ]),
    );
    const image = manifest.hasAttributes ? await provideImage(engine) : undefined;
    for (const { name, path, imageFolder } of manifest.volumes) {
      await createVolume(engine, volumes.get(name)!, {
        ...labels,
        [groupLabel]: manifest.group,
        ...(path !== undefined && { [pathLabel]: path }),
        ...(imageFolder !== undefined && { [imageFolderLabel]: imageFolder }),
      });
    }
    const fill = async (container: string) => {
      await unpack(engine, file, manifest, container, signal);
      if (image !== undefined) await restoreAttributes(engine, container, signal);
    };
    const program = image === undefined ? undefined : { image, command: ["restore"] };
    await withVolumes(engine, claim, volumes, fill, program);
  }
  const omissions = parts.flatMap(({ manifest }) => manifest.omissions ?? olderOmission);
  for (const omission of new Set(omissions)) printNote(onOneLine(omission));
}

const olderOmission = `The backup is from an earlier version, which did not save ACLs or extended attributes. ${withoutAcl}`;

/** Copies the manifest's volumes and the attributes into the container, with the owners that containers saw. */
async function unpack(
  engine: Engine,
  file: string,
  manifest: Manifest,
  container: string,
  signal: AbortSignal,
): Promise<void> {
  const folders = manifest.volumes.map(({ name }) => `${volumesFolder}/${name}/`);
  const unmapped = { count: 0, first: "" };
  let { idMaps } = manifest;
  // Each of several parts has its attributes first, then its manifest, and then its volumes.
  let manifestsAhead = manifest.part ?? 0;
  const ownerOf = (entry: TarEntry): FileOwner | undefined => {
    const path = normalize(entry.path);
    const isOwn = manifest.parts === undefined || manifestsAhead === 0;
    if (path === attributesFile && isOwn) return { uid: 0, gid: 0 };
    if (path === manifestFile && manifestsAhead-- === 0) idMaps ??= inferIdMaps(entry);
    if (!folders.some((folder) => `${path}/`.startsWith(folder))) return undefined;
    const [uid, gid] = [containerId(idMaps!.uid, entry.uid), containerId(idMaps!.gid, entry.gid)];
    if (uid === undefined || gid === undefined) {
      unmapped.count++;
      unmapped.first ||= Buffer.from(path.slice(volumesFolder.length + 1), "latin1").toString();
    }
    return { uid: uid ?? nobody, gid: gid ?? nobody };
  };
  await copy(engine, ["-", `${container}:/`], ({ stdin }) =>
    pipeline(
      createReadStream(file),
      createGunzip(),
      (archive: AsyncIterable<Buffer>) => editEntries(archive, ownerOf),
      stdin,
      { signal },
    ),
  );
  if (unmapped.count === 0) return;
  printNote(
    `The owner or group of ${describeFiles(unmapped)} had no ID in containers, and is now ${nobody}, as containers saw it.`,
  );
}

async function restoreAttributes(
  engine: Engine,
  container: string,
  signal: AbortSignal,
): Promise<void> {
  const { failed } = await runAttributes(engine, container, signal).catch((error: unknown) => {
    signal.throwIfAborted();
    throw new UserError(`ACLs and extended attributes cannot be set: ${(error as Error).message}`);
  });
  if (failed.count === 0) return;
  printNote(
    `This engine has refused ACLs or extended attributes of ${describeFiles(failed)}. Only its owner has access to a file ` +
      "whose ACL was refused.",
  );
}

/** @throws UserError if one is another stack's. */
export async function existingVolumes(
  engine: Engine,
  names: readonly string[],
  labels: Labels,
): Promise<FoundVolume[]> {
  const existing = (await listVolumes(engine)).filter(({ name }) => names.includes(name));
  const stack = ofAnyState(labels);
  // The group would mount a volume without labels, so it counts as the stack's.
  const foreign = existing.find(
    (volume) => stackLabel in volume.labels && !hasLabels(volume.labels, stack),
  );
  if (foreign !== undefined) {
    throw new UserError(
      `The volume ${foreign.name} does not belong to this stack, so nothing was restored; rename the group.`,
    );
  }
  return existing;
}

/** @throws UserError if a volume that the part would fill has data, or is in use. */
export async function refuseUnlessEmpty(
  { engine, manifest }: RestoredPart,
  { labels, claim, ...prefixes }: RestoreTarget,
): Promise<void> {
  const names = namesOnEngine(prefixes, manifest);
  const used: string[] = [];
  const filled: string[] = [];
  for (const { name: volume } of await existingVolumes(engine, names, labels)) {
    if ((await findContainers(engine, { volume: [volume] }, false)).length > 0) used.push(volume);
    else if (await hasData(engine, claim, volume)) filled.push(volume);
  }
  const [first, ...others] = [...used, ...filled];
  if (first === undefined) return;
  const place = engine.name === undefined ? "" : ` on the engine ${engine.name}`;
  const removal = `\`docker volume rm ${[first, ...others].join(" ")}\`${place}`;
  const [reason, steps] =
    used.length > 0 ? ["is in use", `${destroyCommand()} and ${removal}`] : ["has data", removal];
  throw new UserError(
    `The volume ${first} ${reason}, so nothing was restored. To replace the group's data, add --in-place, which saves ` +
      `the present data, and keeps the rest of the stack running. To delete that data instead, run ${steps} first.`,
  );
}

/** Docker recreates a deleted volume for any `docker run -v`. It lacks the labels by which the next `up` knows that it was restored. */
export async function removeIfEmpty(engine: Engine, claim: Claim, volume: string): Promise<void> {
  const exists = (await listVolumes(engine)).some(({ name }) => name === volume);
  if (!exists || (await findContainers(engine, { volume: [volume] })).length > 0) return;
  if (!(await hasData(engine, claim, volume))) await removeIfExists(engine, `/volumes/${volume}`);
}

/** Reads the volume only up to its first file or folder. */
function hasData(engine: Engine, claim: Claim, volume: string): Promise<boolean> {
  const found = new Error("The volume has an entry.");
  return withVolumes(engine, claim, new Map([["volume", volume]]), async (container) => {
    try {
      await copy(engine, [`${container}:/${volumesFolder}/volume`, "-"], async ({ stdout }) => {
        for await (const entry of stdout.pipe(extract())) {
          if (entry.header.name !== "volume/") throw found;
          entry.resume();
        }
      });
      return false;
    } catch (error) {
      if (error === found) return true;
      throw error;
    }
  });
}
