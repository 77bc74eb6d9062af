/** An edition is one state of the folder of the setting `handlerFolder`. */
import type { ArchiveEntry } from "../../docker/archive.ts";
import { hashFiles, readHandlerFolder } from "../../docker/images/handlerFiles.ts";
import type { Edition } from "../../serf/config.ts";
import type { ClusterSettings } from "../../settings/types.ts";

interface PlannedEdition {
  readonly edition?: Edition;
  /** A hash of each file and subfolder at the top, by which a review names what has changed. */
  readonly scriptHashes?: Readonly<Record<string, string>>;
}

/** The folder may be large, and is read once in each run. */
const planned = new WeakMap<ClusterSettings, PlannedEdition>();

/** Empty without files in a `handlerFolder`, and for Swarm services, which have the scripts in their image. */
export function planEdition(settings: ClusterSettings): PlannedEdition {
  const { handlerFolder: folder, swarm } = settings;
  if (folder === undefined || swarm === "services") return {};
  if (!planned.has(settings)) {
    const files = readHandlerFolder(folder);
    const atTop = [...Map.groupBy(files, ({ path }) => path.split("/")[0]!)];
    const scriptHashes = Object.fromEntries(atTop.map(([name, part]) => [name, hashFiles(part)]));
    const edition = { folder, hash: hashFiles(files) };
    planned.set(settings, files.length === 0 ? {} : { edition, scriptHashes });
  }
  return planned.get(settings)!;
}

/** @throws Error if the folder no longer has the edition that was planned and checked. */
export function readEdition({ folder, hash }: Edition): ArchiveEntry[] {
  const files = readHandlerFolder(folder);
  if (hashFiles(files) === hash) return files;
  throw new Error(
    `The files in ${folder} (handlerFolder) have changed since this deployment was planned. Deploy again.`,
  );
}
