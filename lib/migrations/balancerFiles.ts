/** In state format 8 the balancers' files are in the configuration volume, which every member can read. */
import type { Engine } from "../docker/engine.ts";
import { listVolumes } from "../docker/inventory.ts";
import { inspectIfExists } from "../docker/requests.ts";
import { configFolder, privateFolder } from "../serf/config.ts";
import { isMap, parseJson } from "../system/json.ts";
import type { VolumeNames } from "../naming/names.ts";
import { privateVolumeOf } from "../naming/volumes.ts";

type File = [name: string, content: string];

const certificateFile = "balancer.pem";

/** Those files, unless they have been emptied. The engine's API cannot delete a file. */
export function exposedFiles(files: ReadonlyMap<string, string>): File[] {
  return [...files].filter(([name, content]) => {
    if (name !== "haproxy.json") return name === certificateFile && content !== "";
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
): Promise<File[]> {
  const exposed = exposedFiles(files);
  if (exposed.length === 0) return [];
  const isInUse = (await listVolumes(engine)).some(({ name }) => name === privateVolumeOf(volumes));
  return isInUse ? [] : exposed.map(([name]) => [name, ""]);
}

/** The files move only when all balancers are replaced: until then, one that restarts needs them where they were. */
export async function refuseEarlierBalancers(
  engine: Engine,
  containers: readonly string[],
): Promise<void> {
  for (const container of containers) {
    const mounts = (await inspectIfExists(engine, container))?.Mounts;
    if (mounts?.every(({ Destination }) => Destination !== privateFolder))
      throw new Error(
        `${container} runs the program of an earlier version, which an \`up\` without \`--target\` or \`--exclude\` replaces.`,
      );
  }
}

export function withPrivatePaths(exposed: readonly File[]): Map<string, string> {
  const [from, to] = [`${configFolder}/${certificateFile}`, `${privateFolder}/${certificateFile}`];
  return new Map(exposed.map(([name, content]) => [name, content.replaceAll(from, to)]));
}
