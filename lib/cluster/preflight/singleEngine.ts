/** Finds obstacles to a stack on the engine and the host, before anything is created. */
import { networkInterfaces } from "node:os";
import { engineFacts, isEngineHere } from "../../docker/engineInfo.ts";
import type { FoundContainer, FoundNetwork, Inventory } from "../../docker/found.ts";
import { overlaps } from "../../docker/subnet.ts";
import { assignment, byUsage } from "../../host/advice.ts";
import { type Owner, owns } from "../../naming/labels.ts";
import type { Names } from "../../naming/names.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { guestConflicts, type RemovedObjects } from "../containers/guests.ts";
import { Generations } from "../observe/generations.ts";
import { type Agents, containersOf, type MemberPlanInput } from "../plan/agents.ts";
import type { RecordedState } from "../state/recorded.ts";
import type { PlannedService } from "../swarm/plan.ts";
import { type AgentEngine, hostAgentErrors } from "./hostAgent.ts";
import { portError, takenPort, tryPublishing, tryUdp, useOfSwarm } from "./ports.ts";
import { containerNames, otherStates, takenNames } from "./takenNames.ts";

/** A stack that is about to be brought up, with what its state says. */
export interface WantedStack extends MemberPlanInput {
  readonly owner: Owner;
  readonly agents: Agents;
  /** Empty unless the members are the tasks of Swarm services. */
  readonly services: readonly PlannedService[];
  readonly recorded: RecordedState;
}

/**
 * Lists the obstacles as sentences that name the setting; empty if there are none. What the stack itself already
 * uses is not an obstacle.
 */
export async function findSingleEngineErrors(
  wanted: WantedStack,
  inventory: Inventory,
  layerErrors: readonly string[],
): Promise<string[]> {
  const { settings, names, owner, agents } = wanted;
  const own = [...containerNames(wanted), names.network];
  const others = otherStates(owner.labels, inventory.namesakes, own);
  if (others.length > 0) return others;
  const place = { isHere: await isEngineHere(), engine: await engineFacts() };
  const { containers } = inventory;
  const images = [...containersOf(agents).values()].map(({ image }) => image);
  return [
    ...takenNames(wanted, { ...inventory, wantedImages: images }),
    ...subnetErrors(wanted, inventory.networks, place.isHere),
    ...rollingErrors(settings, names, inventory),
    ...(await guestErrors(wanted, inventory)),
    ...(await gossipPortErrors(settings, containers, place)),
    ...(await hostAgentErrors(settings, names, containers, place)),
    ...layerErrors,
  ];
}

/** @param isHere whether the engine's host is this one. */
export function subnetErrors(
  { settings, owner }: Pick<WantedStack, "settings" | "owner">,
  networks: readonly FoundNetwork[],
  isHere: boolean,
): string[] {
  const { cidr, gateway } = settings.subnet;
  const taken = networks
    .filter((found) => !owns(owner, found))
    .flatMap(({ name, subnets }) =>
      subnets
        .filter((other) => overlaps(cidr, other))
        .map((other) => `the Docker network ${name} (${other})`),
    );
  const interfaces = Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
    addresses
      .filter(({ address }) => address !== gateway && overlaps(cidr, `${address}/32`))
      .map(({ address }) => `the host's interface ${name} (${address})`),
  );
  // The bridge of an overlapping network is an interface too, but has been reported as the network.
  return [...taken, ...(taken.length > 0 || !isHere ? [] : interfaces)].map(
    (other) =>
      `subnet is ${cidr}, which overlaps ${other}; choose a free one, for example ` +
      assignment("subnet", "172.31.0.0/24"),
  );
}

function rollingErrors(
  { maxUnavailable, subnet }: ClusterSettings,
  names: Names,
  { networks, containers }: Inventory,
): string[] {
  if (maxUnavailable === undefined || !containers.some(({ isRunning }) => isRunning)) return [];
  return networks
    .filter((one) => one.name === names.network && one.subnets.join() !== subnet.cidr)
    .map(
      ({ subnets }) =>
        `subnet is ${subnet.cidr}, but the cluster runs in ${subnets.join()}, and changing the network takes ` +
        `all members down at once, while maxUnavailable is ${maxUnavailable}; set subnet back, or allow that ` +
        `with ${assignment("maxUnavailable", "all")}`,
    );
}

async function gossipPortErrors(
  { publishAddress: address, gossipPort: port }: ClusterSettings,
  own: readonly FoundContainer[],
  { isHere, engine }: AgentEngine,
): Promise<string[]> {
  // While the engine keeps restarting the seed's container, it holds its ports only part of the time.
  if (own.some(({ state }) => state === "restarting")) return [];
  const use = useOfSwarm(port, engine);
  const bySwarm = use && portError("gossipPort", port, use);
  if (!isHere) return bySwarm === undefined ? [] : [bySwarm];
  const [tcp, udp] = await Promise.all([
    tryPublishing(own, address, port),
    tryPublishing(own, address, port, tryUdp),
  ]);
  const code = tcp ?? udp;
  if (code === undefined) return [];
  if (code === "EADDRNOTAVAIL") {
    return [
      `publishAddress is ${address}, which is not an address of this host; set it to one of them`,
    ];
  }
  return [bySwarm ?? takenPort("gossipPort", address, port, code, tcp ? "TCP" : "UDP")];
}

export function describePreflightErrors(errors: readonly string[]): string {
  const [only = "", ...others] = errors;
  return others.length === 0
    ? `The ${byUsage("stack", "cluster")} cannot be brought up here: ${only}`
    : `The ${byUsage("stack", "cluster")} cannot be brought up here, for ${errors.length} reasons:\n` +
        errors.map((obstacle) => `  - ${obstacle}`).join("\n");
}

/**
 * Finds containers of others on the network or a volume that this `up` replaces. It would remove all members first, and
 * then fail. Otherwise such containers are no obstacle.
 */
export async function guestErrors(wanted: WantedStack, inventory: Inventory): Promise<string[]> {
  const { networks, volumes } = replacedObjects(wanted, inventory);
  const { labels } = wanted.owner;
  const successor = `by one with subnet ${wanted.settings.subnet.cidr}`;
  const fate = "has to be replaced";
  const guests = await Promise.all([
    guestConflicts({ networks, volumes: [] }, labels, `${fate} ${successor}`),
    guestConflicts({ networks: [], volumes }, labels, fate),
  ]);
  return guests.flat();
}

/** The network and the volumes that exist and get another subnet or another generation. */
export function replacedObjects(
  { settings, names, recorded }: Pick<WantedStack, "settings" | "names" | "recorded">,
  inventory: Inventory,
): RemovedObjects {
  const state = new Generations(recorded, { inventory });
  const isRenewed = (before: string | undefined, now: string | undefined) =>
    before !== undefined && before !== now;
  return {
    networks: inventory.networks
      .filter(({ name }) => name === names.network && recorded.networks.has(name))
      .filter(
        (one) =>
          one.subnets.join() !== settings.subnet.cidr ||
          isRenewed(recorded.networks.get(one.name), state.ofNetwork(one.name)),
      )
      .map(({ name }) => name),
    volumes: inventory.volumes
      .filter(({ name }) => isRenewed(recorded.volumes.get(name), state.ofVolume(name)))
      .map(({ name }) => name),
  };
}
