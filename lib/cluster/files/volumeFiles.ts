/**
 * Jobs and workloads have no release. Pulumi writes their `files` straight into their volumes, after the obsolete ones
 * were removed here.
 */
import { putFiles } from "../../docker/archive.ts";
import type { Engine } from "../../docker/engine.ts";
import { listOwnContainers } from "../../docker/inventory.ts";
import { withContainer } from "../../docker/temporary.ts";
import type { Labels } from "../../naming/labels.ts";
import { digestOf, planFileChanges } from "./fileList.ts";
import type { UploadedFile } from "./uploads.ts";
import { type MountedVolumes, removeFiles, volumePathOf } from "./volumePaths.ts";

/** The container of a job or a workload. */
export interface VolumeFiles {
  readonly group: string;
  readonly volumes: MountedVolumes;
  /** The digests of its `files`, by their paths in the container. */
  readonly digests: Readonly<Record<string, string>>;
}

export function digestsOf(uploads: readonly UploadedFile[]): VolumeFiles["digests"] {
  return Object.fromEntries(
    uploads.map(({ path, content }) => [path, digestOf(Buffer.from(content, "base64"))]),
  );
}

interface Access {
  /** The container's own, from which Docker fills a new volume only while that is empty. */
  readonly image: string;
  readonly labels: Labels;
  /** As for {@link removeFiles}. */
  readonly toolImage?: string;
  /** Stops the previous container, if files that it may use are about to be removed. Default: it keeps running. */
  readonly stopPrevious?: () => Promise<void>;
}

export async function prepareVolumeFiles(
  engine: Engine,
  { group, volumes, digests }: VolumeFiles,
  { image, labels, toolImage, stopPrevious }: Access,
): Promise<void> {
  const declared = Object.entries(digests).flatMap(([path, digest]) => {
    const place = volumePathOf(path, volumes);
    return place === undefined ? [] : { ...place, digest };
  });
  const containers = await listOwnContainers(engine, labels);
  const binds = Object.entries(volumes).map(([path, name]) => `${name}:${path}`);
  const spec = { Image: image, Labels: labels, HostConfig: { Binds: binds } };
  await withContainer(engine, spec, async (container) => {
    const input = { container, volumes, group, declared, containers };
    let changes = await planFileChanges(engine, input);
    if (stopPrevious && changes.obsolete.length + changes.atFolders.length > 0) {
      await stopPrevious();
      // It may have made a file its own while it stopped.
      changes = await planFileChanges(engine, input);
    }
    const { obsolete, atFolders, lists } = changes;
    await removeFiles(engine, obsolete, volumes, labels, toolImage);
    // The provider does not replace a folder with a file.
    const placeholders = atFolders.map((path) => ({ path }));
    await putFiles(engine, container, [...lists, ...placeholders]);
  });
}
