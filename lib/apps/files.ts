/** The files that are taken from an app's images. */
import { dirname } from "node:path/posix";
import { getArchive, putArchive } from "../docker/archive.ts";
import type { Engine } from "../docker/engine.ts";
import { findImage } from "../docker/images/pull.ts";
import { inspect } from "../docker/inventory.ts";
import { withContainer } from "../docker/temporary.ts";
import type { Labels } from "../naming/labels.ts";
import type { ReleaseInput } from "./release/input.ts";
import type { Version } from "./versions.ts";

/**
 * Copies the previous version's assets into the instances that have never run. Asset names change with their content,
 * and a browser that has a page of the previous version still requests the old names.
 */
export async function addPreviousAssets(
  { apps, labels }: ReleaseInput,
  earlier: readonly Version[],
): Promise<void> {
  for (const { group, assets: folder, instances } of apps) {
    if (folder === undefined) continue;
    const references = earlier.flatMap((version) => version[group]?.reference ?? []);
    for (const { container, engine } of instances) {
      const { Image: image, State } = await inspect(engine, container);
      if (State.Status !== "created") continue;
      const images = await Promise.all(references.map((reference) => findImage(engine, reference)));
      const previousImage = images.find((found) => found !== undefined && found.Id !== image);
      if (previousImage === undefined) continue;
      const ownAssets = await getArchive(engine, container, folder);
      const previousAssets = await filesIn(engine, previousImage.Id, folder, labels);
      // The instance's own assets go last, so that they win if names collide.
      for (const body of [previousAssets, ownAssets]) {
        if (body !== undefined) await putArchive(engine, container, dirname(folder), body);
      }
    }
  }
}

/** Reads a file or folder of an image as an archive; undefined if it is missing. */
export function filesIn(
  engine: Engine,
  image: string,
  path: string,
  labels: Labels,
): Promise<Buffer | undefined> {
  return withContainer(engine, { Image: image, Labels: labels }, (container) =>
    getArchive(engine, container, path),
  );
}
