import { readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { clientEngine } from "../../../lib/docker/engine.ts";
import { hasLabels, labelsOf } from "../../../lib/naming/labels.ts";
import { namesOf, project } from "../../../lib/naming/names.ts";
import { EngineError, type EngineRequest } from "../../../lib/docker/api.ts";
import type { FoundVolume } from "../../../lib/docker/found.ts";
import {
  listContainers,
  listImages,
  listNetworks,
  listVolumes,
} from "../../../lib/docker/inventory.ts";
import { mapParallel, pause } from "../../../lib/system/run.ts";
import { benchLabel, keptImage, stack } from "../support/place.ts";
import { folderPrefix } from "../support/projectCopy.ts";
import { say } from "../support/run.ts";

/**
 * Removes all containers, networks and volumes of all contenders from the engine. Images are kept.
 *
 * @returns how many were removed.
 */
export async function removeLeftovers(): Promise<number> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await removeOnce();
    } catch (error) {
      // The engine may still be working on requests of a contender that failed.
      if (attempt === 5) throw error;
      await pause(2000);
    }
  }
}

async function removeOnce(): Promise<number> {
  const containers = (await listContainers(clientEngine(), {})).filter(isOfBench);
  await mapParallel(containers, 8, ({ id }) => removeContainer(id));
  const networks = (await listNetworks(clientEngine())).filter(isOfBench);
  const volumes = (await listVolumes(clientEngine())).filter(isOfBench);
  for (const { name } of volumes) await remove(`/volumes/${name}`);
  await mapParallel(networks, 4, ({ id }) => removeNetwork(id));
  const gone = networks.filter(({ id }) => !stuck.has(id));
  return containers.length + volumes.length + gone.length;
}

/**
 * Whether the bench created a container, a network or a volume. The stack's labels alone are not enough: a container
 * inherits its image's labels, so any container that somebody runs from the bench's image has them.
 */
export function isOfBench({ name, labels }: Pick<FoundVolume, "name" | "labels">): boolean {
  if (labels[benchLabel] === "1") return true;
  const { prefix, network } = namesOf(project, stack);
  const isNamed = name === network || name.startsWith(`${prefix}-`);
  return isNamed && hasLabels(labels, labelsOf(project, stack));
}

/** Removes all that the bench or an earlier run has left on this machine. */
export async function clean(): Promise<void> {
  for (const name of await readdir(tmpdir())) {
    if (name.startsWith(folderPrefix)) await rm(join(tmpdir(), name), { recursive: true });
  }
  await removeLeftovers();
  await remove(`/images/${keptImage}`);
  for (const labels of [{ [benchLabel]: "1" }, labelsOf(project, stack)]) {
    // Without force, so that an image in use by another container is kept.
    for (const { id, names } of await listImages(clientEngine(), labels)) {
      for (const name of names.length > 0 ? names : [id]) await remove(`/images/${name}`);
    }
  }
}

/** Stops a container first: one that is restarting while it is removed may leave its endpoint on the network. */
async function removeContainer(id: string): Promise<void> {
  const path = `/containers/${id}`;
  await settle({ method: "POST", path: `${path}/stop?t=0` });
  await remove(`${path}?force=1&v=1`);
}

/** Networks that cannot be removed. */
const stuck = new Set<string>();

/** Removes a network. If the engine has lost count of its endpoints, the network stays until a restart. */
async function removeNetwork(id: string): Promise<void> {
  if (stuck.has(id)) return;
  const path = `/networks/${id}`;
  try {
    await remove(path);
  } catch (error) {
    if (!(error instanceof EngineError && error.status === 403)) throw error;
    const { Containers } = (await clientEngine().client.request({ method: "GET", path })) as {
      Containers: object;
    };
    if (Object.keys(Containers).length > 0) throw error;
    stuck.add(id);
    say(`${error.message}, but it has none: restart the engine to remove it`);
  }
}

function remove(path: string): Promise<void> {
  return settle({ method: "DELETE", path, timeout: 120_000 });
}

/** Sends a request, and ignores the error if there was nothing to do. */
async function settle(request: EngineRequest): Promise<void> {
  try {
    await clientEngine().client.request(request);
  } catch (error) {
    const isDone = error instanceof EngineError && (error.status === 404 || error.status === 409);
    if (!isDone) throw error;
  }
}
