/** The folders that an image declares with VOLUME. Docker creates a new, empty volume there for each container. */
import { basename } from "node:path/posix";
import { ignoreEngineError } from "../../docker/api.ts";
import type { Engine } from "../../docker/engine.ts";
import { findImage } from "../../docker/images/pull.ts";
import { isSameFolder, isTemporary } from "../../docker/mounts.ts";
import { onOneLine } from "../../host/printable.ts";
import { namePart } from "../../naming/names.ts";
import { volumeName } from "../../settings/program/volumes.ts";
import { entryOf, type InstanceData } from "./dataGuard.ts";

/** The folders in which an image keeps data; undefined if the engine does not have it. */
export async function imageVolumePaths(
  engine: Engine,
  image: string,
): Promise<string[] | undefined> {
  const found = await findImage(engine, image).catch(ignoreEngineError);
  return found && Object.keys(found.Config.Volumes ?? {}).filter((path) => !isTemporary(path));
}

/** Warns of each folder of a workload's image that its settings do not name. A volume above that folder is not enough. */
export function uncoveredWarnings(member: InstanceData, folders: readonly string[]): string[] {
  const { group, declared, detached } = member;
  const named = [...declared.map(({ path }) => path), ...Object.values(detached)];
  const keys = [...declared.map(({ name }) => entryOf(name, member).key), ...Object.keys(detached)];
  return folders
    .filter((folder) => !named.some((path) => isSameFolder(path, folder)))
    .map((folder) => {
      const key =
        [namePart(basename(folder)), namePart(folder)].find(
          (candidate) => volumeName.parse(candidate) && !keys.includes(candidate),
        ) ?? "NAME";
      keys.push(key);
      const entry = `{ ${key}: ${onOneLine(folder)} }`;
      return (
        `The image of groups.${group}.workload keeps data in ${onOneLine(folder)}, which is lost whenever a member is replaced. ` +
        `To keep it from now on, add \`volumes: ${entry}\`. If it need not last, add \`detachedVolumes: ${entry}\`.`
      );
    });
}
