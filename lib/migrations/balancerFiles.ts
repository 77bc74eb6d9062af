/** In state format 8 the balancers' files are in the configuration volume, which every member can read. */
import type { Engine } from "../docker/engine.ts";
import { listVolumes } from "../docker/inventory.ts";
import { isMap, parseJson } from "../system/json.ts";
import type { VolumeNames } from "../naming/names.ts";
import { privateVolumeOf } from "../naming/volumes.ts";

/** Those files, unless they have been emptied. The engine's API cannot delete a file. */
export function exposedFiles(
  files: ReadonlyMap<string, string>,
): [name: string, content: string][] {
  return [...files].filter(([name, content]) => {
    if (name !== "haproxy.json") return name === "balancer.pem" && content !== "";
    // Otherwise it is the file of a group named haproxy.
    const parsed = parseJson(content);
    return isMap(parsed) && typeof parsed["config"] === "string";
  });
}

/** The {@link exposedFiles} with empty contents, if the engine has no balancer, whose release would move them. */
export async function abandonedFiles(
  engine: Engine,
  volumes: VolumeNames,
  files: ReadonlyMap<string, string>,
): Promise<[name: string, content: string][]> {
  const exposed = exposedFiles(files);
  if (exposed.length === 0) return [];
  const isInUse = (await listVolumes(engine)).some(({ name }) => name === privateVolumeOf(volumes));
  return isInUse ? [] : exposed.map(([name]) => [name, ""]);
}
