/** The data that stays when a stack is removed. */
import type { GroupVolume } from "../../lib/cluster/data/groupVolumes.ts";
import { migrateAnonymousVolumes } from "../../lib/migrations/anonymousData.ts";
import {
  type DockerObjects,
  isDataVolume,
  keptVolumeNotes,
} from "../../lib/cluster/observe/leftovers.ts";
import type { Engines } from "../../lib/docker/engine.ts";
import { findPinnedImages } from "../../lib/docker/images/pinned.ts";
import { removeIfExists } from "../../lib/docker/requests.ts";
import { print } from "../../lib/output/printable.ts";
import type { Labels } from "../../lib/naming/labels.ts";
import { namesFromLabels } from "../../lib/naming/names.ts";

export function printKeptVolumes(
  { volumes }: DockerObjects,
  isKept: (volume: string) => boolean,
  unlabelled: readonly GroupVolume[],
): void {
  const spared = unlabelled.map(({ name }) => name).filter((name) => !isKept(name));
  if (spared.length > 0) {
    print(`Not removed, since they do not have the labels of the stack: ${spared.join(", ")}.`);
  }
  const kept = [...volumes.filter(({ name }) => isKept(name)), ...unlabelled];
  for (const note of keptVolumeNotes(kept)) print(note);
}

/** Pulumi has printed "retain" for these volumes, since it never deletes data itself. */
export function printDeletedData({ volumes }: DockerObjects, labels: Labels): void {
  const names = volumes.map(({ name }) => name).filter((name) => isDataVolume(labels, name));
  if (names.length > 0) print(`Deleted the data in ${names.join(", ")}.`);
}

/** If app data is kept, copies the data that Docker would delete together with the containers. */
export async function keepAppData(
  labels: Labels,
  engines: Engines,
  isKept: (volume: string) => boolean,
): Promise<void> {
  if (keepsData(labels, isKept))
    await Promise.all(engines.map((engine) => migrateAnonymousVolumes(engine, labels)));
}

function keepsData(labels: Labels, isKept: (volume: string) => boolean): boolean {
  // Either all data volumes are kept or none, so any such name works here.
  return isKept(`${namesFromLabels(labels).prefix}-app-1-data`);
}

/** After a destroy: names the pinned images if data is kept, and removes them otherwise. */
export async function settlePinnedImages(
  labels: Labels,
  engines: Engines,
  isKept: (volume: string) => boolean,
): Promise<void> {
  for (const engine of engines) {
    for (const names of await findPinnedImages(engine, labels)) {
      if (keepsData(labels, isKept)) {
        print(
          `The image ${names.join(", ")} is kept like data, since the stack's file has named it and no registry has it.`,
        );
        continue;
      }
      for (const name of names) await removeIfExists(engine, `/images/${name}`);
      print(
        `Removed the image ${names.join(", ")}. If the stack's file still names it, set \`build\` there again.`,
      );
    }
  }
}
