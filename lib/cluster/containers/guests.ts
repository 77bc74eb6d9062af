/** Finds foreign containers that use a stack's network or volumes. */
import type { Engine } from "../../docker/engine.ts";
import { hasLabels, type Labels, roleLabel } from "../../naming/labels.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { findContainers } from "../../docker/inventory.ts";

/** The foreign containers on a network. Stopped containers are not attached, so they are not listed. */
export async function foreignContainersOnNetwork(
  engine: Engine,
  network: string,
  labels: Labels,
): Promise<FoundContainer[]> {
  return guestsAmong(await findContainers(engine, { network: [network] }, false), labels);
}

function guestsAmong(containers: readonly FoundContainer[], labels: Labels): FoundContainer[] {
  // A user's container that was created from the stack's image inherits its labels, but has no role label.
  return containers.filter(
    (container) =>
      !hasLabels(container.labels, labels) || container.labels[roleLabel] === undefined,
  );
}

/** A stack's networks and volumes that a change removes. The engine refuses to remove objects that are in use. */
export interface RemovedObjects {
  readonly networks: readonly string[];
  readonly volumes: readonly string[];
}

export interface BlockingContainer {
  /** The container's ID. */
  readonly id: string;
  /** What the container uses and how to fix that, as the rest of a sentence. */
  readonly advice: string;
}

/**
 * The foreign containers that block a removal.
 *
 * @param outcome what happens to the networks and volumes, for example `is removed`.
 */
export async function findBlockingContainers(
  engine: Engine,
  { networks, volumes }: RemovedObjects,
  labels: Labels,
  outcome: string,
): Promise<BlockingContainer[]> {
  const onNetworks = networks.map(async (network) => {
    const problem = `is on the network ${network}, which ${outcome}; disconnect it with`;
    return (await foreignContainersOnNetwork(engine, network, labels)).map(({ id, name }) => ({
      id,
      advice: `the container ${name} ${problem} \`docker network disconnect ${network} ${name}\``,
    }));
  });
  const onVolumes = volumes.map(async (volume) => {
    const problem = `mounts the volume ${volume}, which ${outcome}; remove it with`;
    // Stopped containers also keep a volume in use.
    const containers = await findContainers(engine, { volume: [volume] });
    return guestsAmong(containers, labels).map(({ id, name }) => ({
      id,
      advice: `the container ${name} ${problem} \`docker rm --force ${name}\``,
    }));
  });
  return (await Promise.all([...onNetworks, ...onVolumes])).flat();
}

/** The advice for each of the {@link findBlockingContainers}. */
export async function blockingContainerErrors(
  ...removal: Parameters<typeof findBlockingContainers>
): Promise<string[]> {
  return (await findBlockingContainers(...removal)).map(({ advice }) => advice);
}
