/** Every member mounts the configuration volume, and a workload may be root. Files for the balancers alone are in a volume of their own. */
import type { Engine } from "../../docker/engine.ts";
import { listVolumes } from "../../docker/inventory.ts";
import { isMap, parseJson } from "../../system/json.ts";
import type { VolumeNames } from "../../naming/names.ts";

export const privateFolder = "/etc/serf/private";

/** With a dot, which no stack's name has. */
export function privateVolumeOf({ config }: Pick<VolumeNames, "config">): string {
  return `${config}.private`;
}

/**
 * The balancers' files that versions up to 0.6.0 wrote into the configuration volume, unless they have been emptied.
 * The engine's API cannot delete a file.
 */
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
