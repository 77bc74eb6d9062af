/** Plans the members of a stack that run in containers, and the agent of the host. */
import {
  type GroupConfig,
  gossipEndpoint,
  type GroupSettings,
  memberTags,
  withJoinAddress,
} from "../../serf/config.ts";
import { isFollowed } from "../../apps/balancer/backends.ts";
import { certificateFolder } from "../../apps/balancer/config.ts";
import { type BalancerBuild, balancerBuild, programVersions } from "../../apps/balancer/image.ts";
import { balancerPorts, keepTcpPorts } from "../../apps/balancer/ports.ts";
import { balancerLimits } from "../../settings/apps/balancer.ts";
import {
  type ImageChoice,
  imageChoice,
  imageRef,
  type FallbackImages,
  inRegistry,
  registryOf,
} from "../../serf/image.ts";
import type { ExpectedMember } from "../../serf/members.ts";
import { joinerName, type Names, volumesOn } from "../../naming/names.ts";
import {
  type AgentContainer,
  type AgentMount,
  describeContainer,
  hashOf,
  hostNetwork,
} from "../containers/description.ts";
import type { NamedEngine } from "../../docker/scope.ts";
import { hostView, viewThrough } from "../membership/views.ts";
import { appNetworks, balancedApps, balancerGroup, groupTags } from "../../settings/groups.ts";
import { eventHandlers } from "../../settings/handlers.ts";
import type { Settings } from "../../settings/types.ts";
import { placeMembers, type PlacedMember, planApps, type RecordedPlacement } from "./members.ts";

export interface PlannedMember extends PlacedMember {
  readonly tags: GroupConfig["tags"];
  /** What its container is made from; of the host's agent as a process, what that is started with. */
  readonly container: AgentContainer;
}

export type Agents = ReturnType<typeof planAgents>;

/** @param nameOf names a resource in the Pulumi stack. */
export function planAgents(
  settings: Settings,
  names: Names,
  nameOf: (resource: string) => string,
  recorded: RecordedPlacement & {
    readonly balancerImage: BalancerBuild | undefined;
    readonly balancerPorts?: ReadonlyMap<number, number>;
  },
  fallbacks: FallbackImages,
) {
  const declared = placeMembers(settings, names, recorded, nameOf);
  const { balancer, tags } = settings;
  const engines = settings.engines.map(({ name, host, certPath }): NamedEngine => ({
    name,
    host,
    ...(certPath !== undefined && { certPath }),
  }));
  const isSpread = engines.length > 0;
  const isHostProcess = !isSpread && settings.hostAgentIn === "process";
  const groups = settings.groups.filter(({ count }) => count > 0);
  const built = (choice: ImageChoice) => imageRef(names.prefix, imageChoice(choice, fallbacks));
  const run = (image: string) => (isSpread ? inRegistry(registryOf(settings), image) : image);
  const main = built(settings);
  const images = new Map(
    groups.map(({ name, image }) => [name, run(built({ ...settings, ...image }))]),
  );
  const plan = (member: PlacedMember, own: Partial<AgentContainer>): PlannedMember => {
    const group = groups.find(({ name }) => name === member.group);
    return {
      ...member,
      tags: group ? groupTags(tags, group) : memberTags(member.group, tags),
      container: {
        name: member.name,
        address: member.address,
        group: member.group,
        image: images.get(member.group) ?? run(main),
        network: names.network,
        volumes: volumesOn(names.volumes, member.engine),
        limits: settings.limits,
        profile: settings.profile,
        ...own,
      },
    };
  };

  const configured = { builderImage: settings.builderImage, haproxyImage: balancer?.image };
  const source = { prefix: names.prefix, serfImage: main, configured, fallbacks };
  const build = balancer && balancerBuild(source, recorded.balancerImage, neededProgram(settings));
  const balancers = declared.joiners.filter(({ group }) => group === balancerGroup);
  const balancing = balancer && {
    image: run(build!.ref),
    limits: balancerLimits(balancer),
    otherNetworks: appNetworks(groups, names.network),
    ...(balancer.tls?.authority && { ownMounts: [certificateMount(names.prefix)] }),
  };
  const balanced = keepTcpPorts(balancedApps(settings.groups), recorded.balancerPorts ?? new Map());
  const { publishAddress: address, gossipPort: port, hostAgentPort, rpcPort } = settings;
  const seed = plan(declared.seed, isSpread ? {} : { publish: { address, port } });
  const joiners = declared.joiners.map((joiner) => {
    const index = balancers.indexOf(joiner);
    if (index === -1) return plan(joiner, {});
    return plan(joiner, { ...balancing, ports: balancerPorts(balancer!, balanced, index) });
  });
  const onHost = isSpread ? {} : { network: hostNetwork, port: hostAgentPort, rpcPort };
  const hosts = declared.hosts.map((host) => plan(host, onHost));
  const viewOf = ({ name, engine }: PlannedMember) => {
    const place = engines.find((one) => one.name === engine);
    return viewThrough({ name, ...(place && { engine: place }) });
  };
  const process = hostView(names, rpcPort);
  return {
    /** The engines on which they run; empty if there is only one. */
    engines,
    seed,
    joiners,
    hosts,
    apps: planApps(settings.groups, joiners),
    /** The apps that the balancer knows. */
    balanced,
    /** Whether the agent of the only engine's host is a process. All other members run in containers. */
    isHostProcess,
    expected: [seed, ...joiners, ...hosts].map(
      ({ name, address, tags, container: { port } }): ExpectedMember => ({
        name,
        address,
        ...(port !== undefined && { port }),
        tags,
      }),
    ),
    views: [
      viewOf(seed),
      ...joiners.slice(-1).map(viewOf),
      ...hosts.slice(-1).map((host) => (isHostProcess ? process : viewOf(host))),
    ] as const,
    balancerBuild: build,
    ...planJoining(settings, [seed, ...joiners, ...(isHostProcess ? [] : hosts)]),
  };
}

/** The oldest version of the balancer's program that does what the settings ask for. */
function neededProgram({ balancer, groups, guests, swarm }: Settings): number {
  if (balancer?.tls?.authority) return programVersions.certificates;
  const doesMoreThanHAProxy =
    swarm === "services" ||
    guests.length > 0 ||
    balancedApps(groups).some(isFollowed) ||
    // The private key is readable by a group that the first image lacks.
    balancer?.tls !== undefined ||
    balancer?.count !== undefined;
  return doesMoreThanHAProxy ? programVersions.servers : programVersions.first;
}

/** Plans what the members in containers are configured with. All but the seed get their join address from an output. */
function planJoining(
  { engines, gossipPort, handlers, hostAgentPort, join, publishAddress, subnet }: Settings,
  members: readonly PlannedMember[],
) {
  const isHostFirst = join === "gateway";
  const gateway = gossipEndpoint({ address: subnet.gateway, port: hostAgentPort });
  const published = { address: publishAddress, port: gossipPort };
  const oneOfEachGroup = new Map(members.map((member) => [member.group, member])).values();
  const groups = [...oneOfEachGroup].map(
    ({ group, tags, container: { rpcPort } }): GroupSettings => ({
      group,
      tags,
      eventHandlers: eventHandlers(handlers),
      ...(rpcPort !== undefined && { place: { rpcPort } }),
    }),
  );
  const groupNamed = (name: string) => groups.find(({ group }) => group === name);
  return {
    /**
     * If the others join the seed, it joins itself: an agent that joins announces itself, and only after that do members
     * that have heard of its departure see it alive.
     */
    seedConfig: withJoinAddress(groupNamed("seed")!, isHostFirst ? gateway : subnet.seed),
    joinerGroups: groups.filter(({ group }) => group !== "seed" && group !== "host"),
    /** Undefined unless the hosts' agents run in containers. */
    hostGroup: groupNamed("host"),
    /** Whether the containers join the host's agent, which then has to be started first. */
    isHostFirst,
    /** The `host:port` of the host's agent on the bridge's gateway. */
    gateway,
    /** The `host:port` at which the host is going to reach the seed. */
    endpoint: gossipEndpoint(engines.length > 0 ? { address: subnet.seed } : published),
  };
}

/** The volume with what an ACME server issues. Its name is that of an app's, which stays when the stack is taken down. */
function certificateMount(prefix: string): AgentMount {
  const volume = `${joinerName(prefix, balancerGroup, 1)}-certificates`;
  return { volume, path: certificateFolder, isReadOnly: false };
}

export function containersOf({ seed, joiners, hosts, isHostProcess }: Agents) {
  const all = [seed, ...joiners, ...(isHostProcess ? [] : hosts)];
  return new Map(all.map(({ name, container }) => [name, container]));
}

/** The engine that has the balancer, in a stack with several. */
export function balancerEngine(
  { engines }: Pick<Settings, "engines">,
  { joiners }: Pick<Agents, "joiners">,
): NamedEngine | undefined {
  const balancer = joiners.find(({ group }) => group === balancerGroup);
  return engines.find(({ name }) => name === balancer?.engine);
}

/** The value of the spec label of an agent's container. */
export function specOf(container: AgentContainer): string {
  return hashOf(describeContainer(container));
}
