/** The files that the containers of an app get in addition to their image. */
import { constants, readFileSync, statSync } from "node:fs";
import { dirname } from "node:path/posix";
import { getArchive, putArchive } from "../docker/archive.ts";
import { expandHome } from "../docker/images/buildContext.ts";
import { findImage } from "../docker/images/pull.ts";
import { inspect } from "../docker/inventory.ts";
import { withContainer } from "../docker/requests.ts";
import { onEngine } from "../docker/scope.ts";
import { type Labels, roleLabel } from "../naming/labels.ts";
import type { App } from "../settings/apps/app.ts";
import type { ReleaseInput } from "./releaseInput.ts";
import type { Version } from "./versions.ts";

/** The files of the project that an app gets. The state has their content, and not where they were. */
export function readFiles({ files }: App) {
  return Object.entries(files).map(([path, source]) => {
    const place = expandHome(source);
    return {
      /** In the container. */
      path,
      /** In base64. */
      content: readFileSync(place, "base64"),
      isExecutable: (statSync(place).mode & constants.S_IXUSR) !== 0,
    };
  });
}

/**
 * Gives the files of the former version to the instances that have never run. Their names change with their content, and a browser
 * that has a page of that version asks for them.
 */
export async function addPreviousAssets(
  { apps, labels }: ReleaseInput,
  earlier: readonly Version[],
): Promise<void> {
  for (const { group, assets: folder, instances } of apps) {
    if (folder === undefined) continue;
    const references = earlier.flatMap((version) => version[group]?.reference ?? []);
    for (const { container, engine: place } of instances) {
      await onEngine(place, async () => {
        const { Image: image, State } = await inspect(container);
        if (State.Status !== "created") return;
        const images = await Promise.all(references.map(findImage));
        const former = images.find((one) => one !== undefined && one.Id !== image);
        if (former === undefined) return;
        const own = await getArchive(container, folder);
        const added = await filesIn(former.Id, folder, labels);
        // Its own ones last, since some may have the same name.
        for (const body of [added, own]) {
          if (body !== undefined) await putArchive(container, dirname(folder), body);
        }
      });
    }
  }
}

/** A file or a folder of an image as an archive, which the engine shows only in a container; undefined if there is none. */
export async function filesIn(
  image: string,
  path: string,
  labels: Labels,
): Promise<Buffer | undefined> {
  const body = {
    Image: image,
    // Some images name no program; it is never started.
    Cmd: ["-"],
    Labels: { ...labels, [roleLabel]: "writer" },
    HostConfig: { NetworkMode: "none" },
  };
  return await withContainer(body, (container) => getArchive(container, path));
}
