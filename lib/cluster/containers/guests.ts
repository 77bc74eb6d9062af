/** Finds containers of others that use something of a stack. */
import { carries, type Labels, roleLabel } from "../../naming/labels.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { findContainers } from "../../docker/inventory.ts";
import { type NamedEngine, onEach, removedFrom } from "../../docker/scope.ts";
import { agentContainers } from "./lifecycle.ts";

/** The containers of others on a network. One that has ended has no place there. */
export async function guestsOnNetwork(network: string, labels: Labels): Promise<FoundContainer[]> {
  return guestsAmong(await findContainers({ network: [network] }, false), labels);
}

function guestsAmong(containers: readonly FoundContainer[], labels: Labels): FoundContainer[] {
  // A user's container that was created from the stack's image inherits its labels, but has no role label.
  return containers.filter(
    (one) => !carries(one.labels, labels) || one.labels[roleLabel] === undefined,
  );
}

/** A stack's network and volumes that a change removes from the engine, which refuses that while somebody uses them. */
export interface RemovedObjects {
  readonly networks: readonly string[];
  readonly volumes: readonly string[];
}

export interface BlockingGuest {
  /** The container's ID. */
  readonly id: string;
  /** What it uses and what to do about it, as the rest of a sentence. */
  readonly advice: string;
}

/**
 * The containers of others that are in the way of a removal.
 *
 * @param fate what happens to the networks and volumes, for example `is removed`.
 */
export async function blockingGuests(
  { networks, volumes }: RemovedObjects,
  labels: Labels,
  fate: string,
): Promise<BlockingGuest[]> {
  const onNetworks = networks.map(async (network) => {
    const use = `is on the network ${network}, which ${fate}; disconnect it with`;
    return (await guestsOnNetwork(network, labels)).map(({ id, name }) => ({
      id,
      advice: `the container ${name} ${use} \`docker network disconnect ${network} ${name}\``,
    }));
  });
  const onVolumes = volumes.map(async (volume) => {
    const use = `mounts the volume ${volume}, which ${fate}; remove it with`;
    // The engine counts also those that do not run.
    const found = await findContainers({ volume: [volume] });
    return guestsAmong(found, labels).map(({ id, name }) => ({
      id,
      advice: `the container ${name} ${use} \`docker rm --force ${name}\``,
    }));
  });
  return (await Promise.all([...onNetworks, ...onVolumes])).flat();
}

/** The advice on each of the {@link blockingGuests}. */
export async function guestConflicts(
  ...removal: Parameters<typeof blockingGuests>
): Promise<string[]> {
  return (await blockingGuests(...removal)).map(({ advice }) => advice);
}

export interface EngineRosterInput {
  readonly engines: readonly NamedEngine[];
  readonly labels: Labels;
}

export interface EngineRosterResult {
  readonly engines: readonly NamedEngine[];
  /** The members on engines that had been taken out of the setting `engines`. */
  readonly leaving: readonly string[];
}

/** @param earlier the result of the last time; in the states of the first version the engines alone. */
export async function checkRoster(
  { engines, labels }: EngineRosterInput,
  earlier: EngineRosterResult | readonly NamedEngine[],
): Promise<EngineRosterResult> {
  const former = removedFrom("engines" in earlier ? earlier.engines : earlier, engines);
  const found = former.length === 0 ? [] : await onEach(former, () => agentContainers(labels));
  return { engines, leaving: found.flat().map(({ name }) => name) };
}
