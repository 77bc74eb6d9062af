/** Preflight checks of the Docker engine and its host, run before anything is created. */
import type { Engine } from "../../docker/engine.ts";
import { engineInfo, isEngineOnThisHost } from "../../docker/engineInfo.ts";
import type { FoundContainer, FoundNetwork, Inventory } from "../../docker/found.ts";
import { overlaps } from "../../docker/subnet.ts";
import { assignment, byUsage } from "../../output/advice.ts";
import { owns } from "../../naming/labels.ts";
import { metricsPorts } from "../../settings/metrics.ts";
import { publishedPorts } from "../../settings/program/publishedPorts.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { blockingContainerErrors, type RemovedObjects } from "../containers/guests.ts";
import type { DesiredStack } from "../desiredStack.ts";
import { Generations } from "../observe/generations.ts";
import { containersOf } from "../plan/agents.ts";
import { advertisedAddressErrors } from "./advertised.ts";
import { type AgentEngine, hostAgentErrors } from "./hostAgent.ts";
import {
  portError,
  portInUseError,
  publishedPortErrors,
  tryPublishing,
  swarmPortUse,
  hostAddresses,
} from "./ports.ts";
import { containerNames, otherStateErrors, takenNames } from "./takenNames.ts";
import { hasBudget } from "../../settings/maxUnavailable.ts";

/**
 * Lists the preflight errors as sentences that name the setting; empty if there are none. Names, subnets and ports that
 * the stack itself already uses are not errors.
 */
export async function findSingleEngineErrors(
  wanted: DesiredStack,
  inventory: Inventory,
  layerErrors: readonly string[],
): Promise<string[]> {
  const { settings, names, owner, agents } = wanted;
  const [engine] = wanted.engines;
  const wantedNames = [...containerNames(wanted), names.network];
  const stateErrors = otherStateErrors(owner.labels, inventory.otherStates, wantedNames);
  if (stateErrors.length > 0) return stateErrors;
  const agentEngine = { isHere: await isEngineOnThisHost(engine), info: await engineInfo(engine) };
  const { containers } = inventory;
  const images = [...containersOf(agents).values()].map(({ image }) => image);
  const ports = [...metricsPorts(settings), ...publishedPorts(settings.groups, ["workload"])];
  return [
    ...takenNames(wanted, { ...inventory, wantedImages: images }),
    ...subnetErrors(wanted, inventory.networks, agentEngine.isHere),
    ...rollingErrors(wanted, inventory),
    ...(await foreignContainerErrors(engine, wanted, inventory)),
    ...(settings.advertise !== undefined && agentEngine.isHere
      ? await advertisedAddressErrors(wanted, containers)
      : await gossipPortErrors(settings, containers, agentEngine)),
    ...(await hostAgentErrors(engine, settings, names, containers, agentEngine)),
    ...(agentEngine.isHere ? await publishedPortErrors(ports, containers) : []),
    ...layerErrors,
  ];
}

/** @param isHere whether the Docker engine runs on this machine. */
export function subnetErrors(
  { settings, names, owner }: Pick<DesiredStack, "settings" | "names" | "owner">,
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
  // The cluster's present bridge is removed before the new one is created.
  const present = networks.find(({ name }) => name === names.network)?.subnets ?? [];
  const interfaces = hostAddresses()
    .filter(({ address }) => !present.some((subnet) => overlaps(subnet, `${address}/32`)))
    .filter(({ address }) => address !== gateway && overlaps(cidr, `${address}/32`))
    .map(({ name, address }) => `the host's interface ${name} (${address})`);
  // The bridge of an overlapping network is an interface too, but has been reported as the network.
  return [...taken, ...(taken.length > 0 || !isHere ? [] : interfaces)].map(
    (other) =>
      `subnet is ${cidr}, which overlaps ${other}; choose a free one, for example ` +
      assignment("subnet", "172.31.0.0/24"),
  );
}

export function rollingErrors(
  { settings: { maxUnavailable, subnet }, names }: DesiredStack,
  { networks, containers }: Inventory,
): string[] {
  const hasMembers = containers.some(({ isRunning }) => isRunning);
  if (!hasBudget(maxUnavailable) || !hasMembers) return [];
  return networks
    .filter((network) => network.name === names.network && network.subnets.join() !== subnet.cidr)
    .map(
      ({ subnets }) =>
        `subnet is ${subnet.cidr}, but the cluster runs in ${subnets.join()}, and changing the network takes ` +
        `all members down at once, while maxUnavailable is ${maxUnavailable}; set subnet back, or allow that ` +
        `with ${assignment("maxUnavailable", "auto")}`,
    );
}

export async function gossipPortErrors(
  { publishAddress: address, gossipPort: port }: ClusterSettings,
  ownContainers: readonly FoundContainer[],
  { isHere, info }: AgentEngine,
): Promise<string[]> {
  const swarmUse = swarmPortUse(port, info);
  const swarmError = swarmUse && portError("gossipPort", port, swarmUse);
  if (!isHere) return swarmError === undefined ? [] : [swarmError];
  const [tcp, udp] = await Promise.all([
    tryPublishing(ownContainers, address, port),
    tryPublishing(ownContainers, address, port, "udp"),
  ]);
  const code = tcp ?? udp;
  if (code === undefined) return [];
  if (code === "EADDRNOTAVAIL") {
    return [
      `publishAddress is ${address}, which is not an address of this host; set it to one of them`,
    ];
  }
  return [swarmError ?? portInUseError("gossipPort", address, port, code, tcp ? "TCP" : "UDP")];
}

export function describePreflightErrors(errors: readonly string[]): string {
  const [only = "", ...others] = errors;
  return others.length === 0
    ? `The ${byUsage("stack", "cluster")} cannot be brought up here: ${only}`
    : `The ${byUsage("stack", "cluster")} cannot be brought up here, for ${errors.length} reasons:\n` +
        errors.map((error) => `  - ${error}`).join("\n");
}

/**
 * Finds foreign containers that use the network or a volume that this `up` replaces. The `up` would remove all members
 * and then fail. Foreign containers are allowed otherwise.
 */
export async function foreignContainerErrors(
  engine: Engine,
  wanted: DesiredStack,
  inventory: Inventory,
): Promise<string[]> {
  const { networks, volumes } = replacedObjects(wanted, inventory);
  const { labels } = wanted.owner;
  const successor = `by one with subnet ${wanted.settings.subnet.cidr}`;
  const reason = "has to be replaced";
  const guests = await Promise.all([
    blockingContainerErrors(engine, { networks, volumes: [] }, labels, `${reason} ${successor}`),
    blockingContainerErrors(engine, { networks: [], volumes }, labels, reason),
  ]);
  return guests.flat();
}

/** The network and the volumes that exist and get another subnet or another generation. */
export function replacedObjects(
  { settings, names, recorded }: Pick<DesiredStack, "settings" | "names" | "recorded">,
  inventory: Inventory,
): RemovedObjects {
  const generations = new Generations(recorded, { inventory });
  const isRenewed = (before: string | undefined, now: string | undefined) =>
    before !== undefined && before !== now;
  return {
    networks: inventory.networks
      .filter(({ name }) => name === names.network && recorded.networks.has(name))
      .filter(
        (network) =>
          network.subnets.join() !== settings.subnet.cidr ||
          isRenewed(recorded.networks.get(network.name), generations.ofNetwork(network.name)),
      )
      .map(({ name }) => name),
    volumes: inventory.volumes
      .filter(({ name }) => isRenewed(recorded.volumes.get(name), generations.ofVolume(name)))
      .map(({ name }) => name),
  };
}
