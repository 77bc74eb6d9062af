/** A job has no release. Pulumi writes its `files` straight into its volumes, after the obsolete ones were removed here. */
import type { Engine } from "../../docker/engine.ts";
import { listOwnContainers } from "../../docker/inventory.ts";
import { withContainer } from "../../docker/requests.ts";
import { type Labels, roleLabel } from "../../naming/labels.ts";
import { planFileChanges } from "./fileList.ts";
import {
  type MountedVolumes,
  removeFiles,
  toolImageAmong,
  volumePathOf,
  writeFiles,
} from "./volumePaths.ts";

/** One container of a job. */
export interface JobFiles {
  readonly group: string;
  readonly volumes: MountedVolumes;
  /** The digests of its `files`, by their paths in the container. */
  readonly digests: Readonly<Record<string, string>>;
}

/** @param image the job's own, from which Docker fills a new volume only while that is empty. */
export async function prepareJobFiles(
  engine: Engine,
  { group, volumes, digests }: JobFiles,
  image: string,
  labels: Labels,
): Promise<void> {
  const declared = Object.entries(digests).flatMap(([path, digest]) => {
    const place = volumePathOf(path, volumes);
    return place === undefined ? [] : { ...place, digest };
  });
  const containers = await listOwnContainers(engine, labels);
  const binds = Object.entries(volumes).map(([path, name]) => `${name}:${path}`);
  const spec = {
    Image: image,
    // Some images have no command. The container is never started.
    Cmd: ["-"],
    Labels: { ...labels, [roleLabel]: "writer" },
    HostConfig: { NetworkMode: "none", Binds: binds },
  };
  await withContainer(engine, spec, async (container) => {
    const input = { container, volumes, group, declared, containers };
    const { obsolete, atFolders, lists } = await planFileChanges(engine, input);
    if (obsolete.length > 0)
      await removeFiles(
        engine,
        obsolete,
        volumes,
        await toolImageAmong(engine, containers),
        labels,
      );
    // The provider does not replace a folder with a file.
    const placeholders = atFolders.map((path) => ({ path, content: Buffer.of() }));
    await writeFiles(engine, container, [...lists, ...placeholders]);
  });
}
