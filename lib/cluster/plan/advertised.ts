/**
 * Plans how other machines reach the members of a stack with `advertise`.
 *
 * An agent listens on the same port in its container as on the host. The host's NAT then keeps the source port of its
 * packets, so a packet to one member is never taken for the reply to another member's packet.
 *
 * A joiner's ports follow from its address on the cluster's network, which it keeps for as long as it exists.
 */
import { indexOfAddress } from "../../docker/subnet.ts";
import { assignment } from "../../output/advice.ts";
import { memberSuffix } from "../../naming/names.ts";
import { rpcPort } from "../../serf/config.ts";
import { formatRange } from "../../settings/advertise.ts";
import { metricsPorts } from "../../settings/metrics.ts";
import { publishedPorts } from "../../settings/program/publishedPorts.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { type AgentContainer, describeContainer, hostNetwork } from "../containers/description.ts";

/** The seed and the host agent have the first pair of ports, and each joiner has the pair with its index. */
const portsPerJoiner = 2;

/** A member's container as `advertise` changes it; without that setting, the container itself. */
export function withAdvertising(
  container: AgentContainer,
  settings: ClusterSettings,
  prefix: string,
): AgentContainer {
  const { advertise, advertisePorts, publishAddress: address, subnet } = settings;
  if (advertise === undefined) return container;
  const { name, network, ports = [], workload } = container;
  const memberName = name + memberSuffix(prefix, advertise, advertisePorts.first);
  const advertised = { memberName, address: advertise };
  const common = { ...container, advertised };
  if (network === hostNetwork) return { ...common, address };
  const index = indexOfAddress(subnet, container.address);
  const port =
    index === undefined ? settings.gossipPort : advertisePorts.first + portsPerJoiner * index;
  const published = { ...common, port, publish: { address, port } };
  if (workload?.port === undefined) return published;
  if (!workload.advertisePort)
    return {
      ...published,
      advertised: { ...advertised, endpoint: `${container.address}:${workload.port}` },
    };
  const workloadPort = port + 1;
  return {
    ...published,
    ports: [...ports, { protocol: "tcp", internal: workload.port, address, port: workloadPort }],
    advertised: { ...advertised, workloadPort, endpoint: `${advertise}:${workloadPort}` },
  };
}

/** A port of the host that an advertised member uses. */
export interface AdvertisedPort {
  readonly port: number;
  /** The name of the member's container. */
  readonly member: string;
  /** The setting that decides the port. */
  readonly setting: "advertisePorts" | "gossipPort" | "hostAgentPort";
  readonly protocols: readonly ("tcp" | "udp")[];
}

/** @param containers those of all members, including the host agent's start options. */
export function advertisedPorts(
  containers: readonly AgentContainer[],
  { advertisePorts: { first } }: Pick<ClusterSettings, "advertisePorts">,
): AdvertisedPort[] {
  return containers.flatMap(({ name: member, group, port, advertised }): AdvertisedPort[] => {
    if (advertised === undefined || port === undefined) return [];
    const ownSetting =
      (group === "seed" && port !== first && "gossipPort") ||
      (group === "host" && port !== first + 1 && "hostAgentPort");
    const { workloadPort } = advertised;
    const ofAgent = { port, member, setting: ownSetting || "advertisePorts" } as const;
    return [
      { ...ofAgent, protocols: ["tcp", "udp"] },
      ...(workloadPort === undefined
        ? []
        : [{ ...ofAgent, port: workloadPort, protocols: ["tcp"] as const }]),
    ];
  });
}

/** Returns an error if the members' ports do not fit into `advertisePorts`, or the stack uses one of them twice. */
export function advertisedPortsError(
  containers: readonly AgentContainer[],
  settings: ClusterSettings,
): string | undefined {
  const { advertisePorts: range, groups } = settings;
  const ports = advertisedPorts(containers, settings);
  const inRange = ports.filter(({ setting }) => setting === "advertisePorts");
  const pairs = Math.ceil(
    (Math.max(...inRange.map(({ port }) => port)) - range.first + 1) / portsPerJoiner,
  );
  const last = range.first + portsPerJoiner * pairs - 1;
  const subject = `advertisePorts is ${formatRange(range)}`;
  if (last > range.last) {
    const first = Math.min(range.first, 65_535 - (last - range.first));
    const joiners = containers.filter(({ group }) => group !== "seed" && group !== "host");
    const hasGaps = pairs > joiners.length + 1;
    const enough = formatRange({ first, last: first + last - range.first });
    return (
      `${subject}, but the members need ${last - range.first + 1} ports, ${portsPerJoiner} for each joiner and ` +
      `${portsPerJoiner} more${hasGaps ? ", with those of removed joiners between them" : ""}; enlarge it, for example with ${assignment("advertisePorts", enough)}.`
    );
  }
  const otherUses = [
    ...metricsPorts(settings),
    ...publishedPorts(groups, ["workload"]),
    ...(settings.hostAgent ? [{ setting: "rpcPort", port: settings.rpcPort }] : []),
  ];
  for (const [index, { port, member, setting }] of ports.entries()) {
    const other =
      ports.slice(0, index).find((candidate) => candidate.port === port)?.setting ??
      otherUses.find((candidate) => candidate.port === port)?.setting ??
      useInContainer(
        containers.find(({ name }) => name === member)!,
        port,
      );
    if (other !== undefined) {
      return `${setting} gives ${member} the port ${port}, but ${other} has that port too; choose another port for one of them.`;
    }
  }
  return undefined;
}

/** What else listens on an agent's gossip port in its container. */
function useInContainer(container: AgentContainer, port: number): string | undefined {
  if (port !== container.port) return undefined;
  if (port === rpcPort && container.network !== hostNetwork) return "the agent's RPC";
  const isTaken = describeContainer(container).ports.some(
    ({ internal, port: external }) => internal === port && external !== port,
  );
  return isTaken ? `groups.${container.group}` : undefined;
}

/** Says what other machines have to change if an advertised seed gets another endpoint. */
export function movedSeedWarning(
  { seed, endpoint }: { readonly seed: { readonly name: string }; readonly endpoint: string },
  recorded: {
    readonly endpoint: string | undefined;
    readonly memberNames: ReadonlyMap<string, string>;
  },
): string | undefined {
  const wasAdvertised = (recorded.memberNames.get(seed.name) ?? seed.name) !== seed.name;
  if (!wasAdvertised || recorded.endpoint === endpoint) return undefined;
  return (
    `The seed moves from ${recorded.endpoint!} to ${endpoint}. Update the peers of other stacks and any firewall rules. With ` +
    "another address or first port, all members also get new names."
  );
}
