/** Fills new or empty volumes from a backup. */
import { createReadStream } from "node:fs";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { extract } from "tar-stream";
import { engine, query } from "../../docker/api.ts";
import { listVolumes } from "../../docker/inventory.ts";
import { createVolume, removeIfExists } from "../../docker/requests.ts";
import { destroyCommand } from "../../host/advice.ts";
import { UserError } from "../../host/errors.ts";
import {
  carries,
  type Labels,
  labelsOf,
  pathLabel,
  projectLabel,
  stackLabel,
} from "../../naming/labels.ts";
import { type Manifest, volumesFolder } from "./archive.ts";
import { copy, withVolumes } from "./transfer.ts";

export interface RestoreTarget {
  /** The stack's prefix of names. */
  readonly prefix: string;
  /** The labels of new volumes. */
  readonly labels: Labels;
}

/**
 * Restores a verified archive on the current engine, and returns the names of the volumes. If that fails, the volumes
 * that it has created are removed.
 */
export async function restoreBackup(
  file: string,
  manifest: Manifest,
  { prefix, labels }: RestoreTarget,
  signal: AbortSignal,
): Promise<string[]> {
  const volumes = new Map(manifest.volumes.map(({ name }) => [name, `${prefix}-${name}`]));
  const existing = (await listVolumes()).filter(({ name }) => [...volumes.values()].includes(name));
  for (const volume of existing) {
    if (!carries(volume.labels, labelsOf(labels[projectLabel], labels[stackLabel]))) {
      throw new UserError(
        `The volume ${volume.name} does not belong to this stack, so nothing was restored; rename the group.`,
      );
    }
    await refuseUnlessEmpty(volume.name);
  }
  const missing = manifest.volumes.filter(
    ({ name }) => !existing.some((volume) => volume.name === volumes.get(name)),
  );
  try {
    for (const { name, path } of missing) {
      await createVolume(volumes.get(name)!, {
        ...labels,
        ...(path !== undefined && { [pathLabel]: path }),
      });
    }
    await withVolumes(volumes, (container) =>
      copy(["-", `${container}:/`], ({ stdin }) =>
        pipeline(createReadStream(file), createGunzip(), stdin, { signal }),
      ),
    );
  } catch (error) {
    for (const { name } of missing) await removeIfExists(`/volumes/${volumes.get(name)!}`);
    if (existing.length === 0) throw error;
    const names = existing.map(({ name }) => name).join(" ");
    throw new UserError(
      `${(error as Error).message}. These volumes may now have a part of the data; remove them before the app starts: ${names}`,
    );
  }
  return [...volumes.values()];
}

async function refuseUnlessEmpty(volume: string): Promise<void> {
  const path = `/containers/json?${query({ filters: { volume: [volume] } })}`;
  const isInUse = ((await engine({ method: "GET", path })) as readonly unknown[]).length > 0;
  if (!isInUse && !(await hasData(volume))) return;
  throw new UserError(
    `The volume ${volume} ${isInUse ? "is in use" : "has data"}, so nothing was restored; to replace its data, run ` +
      `${destroyCommand()} and \`docker volume rm ${volume}\` first.`,
  );
}

/** Reads the volume only up to its first file or folder. */
function hasData(volume: string): Promise<boolean> {
  const found = new Error("The volume has an entry.");
  return withVolumes(new Map([["volume", volume]]), async (container) => {
    const read = copy([`${container}:/${volumesFolder}/volume`, "-"], async ({ stdout }) => {
      for await (const entry of stdout.pipe(extract())) {
        if (entry.header.name !== "volume/") throw found;
        entry.resume();
      }
    });
    try {
      await read;
      return false;
    } catch (error) {
      if (error === found) return true;
      throw error;
    }
  });
}
