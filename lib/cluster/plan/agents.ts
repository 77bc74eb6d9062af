/** Plans the members of a stack that run in containers, and the agent of the host. */
import { engineNamed, type Engines } from "../../docker/engine.ts";
import { registryImageName, registryOf } from "../../docker/images/registry.ts";
import type { Names } from "../../naming/names.ts";
import { orUnknown } from "../../naming/resourceTypes.ts";
import {
  fixedOptions,
  type GroupConfig,
  type GroupSettings,
  withJoinAddress,
} from "../../serf/config.ts";
import { type FallbackImages, type ImageChoice, imageChoice, imageRef } from "../../serf/image.ts";
import type { ExpectedMember } from "../../serf/members.ts";
import { advertisedEndpoint, advertisedTags, gossipEndpoint } from "../../serf/start.ts";
import { memberTags } from "../../serf/tags.ts";
import { hasEngineList } from "../../settings/engines.ts";
import { agentOptionsOf, defaultGroup, handlersOf } from "../../settings/groups.ts";
import { eventHandlers } from "../../settings/handlers.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { planRoster } from "../configuration/roster.ts";
import { planEdition } from "../editions/handlerFolder.ts";
import {
  type AgentContainer,
  describeContainer,
  hashOf,
  hostNetwork,
} from "../containers/description.ts";
import { workloadMounts } from "../containers/volumes.ts";
import { hostView, type View, containerView } from "../membership/views.ts";
import { templatesConfigOf, workloadPortsOf } from "../templates/config.ts";
import { withAdvertising } from "./advertised.ts";
import type { ClusterExtension, MemberExtension } from "./extension.ts";
import { type PlacedMember, placeMembers, type RecordedPlacement } from "./members.ts";
import { plainContainer } from "./plainContainer.ts";
import { planWorkload, readWorkloadFiles, type RecordedWorkloads } from "./workload.ts";

export interface PlannedMember
  extends PlacedMember, Partial<Pick<MemberExtension, "displaces" | "whyNotReady">> {
  readonly tags: GroupConfig["tags"];
  /** The spec of the member's container, or the start options of a host agent that runs as a process. */
  readonly container: AgentContainer;
}

export interface SizedGroup {
  readonly name: string;
  readonly count: number;
  /** The name by which the engines know the members' image. */
  readonly image: string;
}

export interface Agents extends JoinPlan {
  readonly seed: PlannedMember;
  readonly joiners: readonly PlannedMember[];
  /** The groups that have joiners, apart from the group of the setting `joiners`. */
  readonly groups: readonly SizedGroup[];
  readonly hosts: readonly PlannedMember[];
  /** Whether the host agent of a single-engine stack runs as a process. All other members run in containers. */
  readonly isHostProcess: boolean;
  /** The members that must be alive at the end of an `up`. */
  readonly expected: readonly ExpectedMember[];
  /** The agents that are queried for the member list: the seed, the last joiner and the last host agent. */
  readonly views: readonly [View, ...View[]];
}

interface JoinPlan {
  /**
   * If the others join the seed, it joins itself: an agent announces itself when it joins, and members that saw it leave need that
   * announcement to see it alive again.
   */
  readonly seedConfig: GroupConfig;
  readonly joinerGroups: readonly GroupSettings[];
  /** Undefined unless the hosts' agents run in containers. */
  readonly hostGroup: GroupSettings | undefined;
  /** Whether the containers join the host agent, which then has to start first. */
  readonly isHostFirst: boolean;
  /** The `host:port` of the host agent: on the bridge's gateway, unless it is advertised. */
  readonly gateway: string;
  /** The `host:port` at which the host is going to reach the seed. */
  readonly endpoint: string;
}

export interface MemberPlanInput {
  readonly settings: ClusterSettings;
  readonly engines: Engines;
  readonly names: Names;
  /** Returns the name of one of the cluster's resources in the Pulumi stack, for example of `seed`. */
  readonly nameOf: (resource: string) => string;
  readonly fallbacks: FallbackImages;
  readonly extension: ClusterExtension;
  /** The images of the groups that have members with a workload, by group. */
  readonly workloadImages: ReadonlyMap<string, { readonly ref: string }>;
}

export function planAgents(
  input: MemberPlanInput,
  recorded: RecordedPlacement & RecordedWorkloads,
): Agents {
  const { settings, engines, names, nameOf, extension } = input;
  const placed = placeMembers(settings, names, recorded, nameOf);
  const hasSeveralEngines = hasEngineList(settings);
  const isHostProcess = !hasSeveralEngines && settings.hostAgentIn === "process";
  const plan = memberPlanner(input);

  const { publishAddress: address, gossipPort: port, hostAgentPort, rpcPort } = settings;
  const seed = plan(placed.seed, {
    ...(!hasSeveralEngines && { publish: { address, port } }),
    ...(settings.metrics && { metrics: settings.metrics }),
  });
  const groups = Map.groupBy(placed.joiners, ({ group }) => group);
  const joiners = [...groups].flatMap(([group, members]) => {
    const files = readWorkloadFiles(settings, group);
    return members.map((member, index) => {
      const { container = {}, ...extensionFields } =
        extension.groups.get(group)?.member?.(index) ?? {};
      const workload = planWorkload({ ...input, joiners: placed.joiners }, member, recorded, files);
      return {
        ...plan(member, {
          ...container,
          ...(workload && {
            workload,
            ownMounts: workloadMounts(names.prefix, member.id, workload),
          }),
        }),
        ...extensionFields,
      };
    });
  });
  const hostOverrides = hasSeveralEngines
    ? {}
    : { network: hostNetwork, port: hostAgentPort, rpcPort };
  const hosts = placed.hosts.map((host) => plan(host, hostOverrides));
  const views = [
    viewOf(engines, seed),
    ...hosts
      .slice(-1)
      .map((host) => (isHostProcess ? hostView(names, rpcPort) : viewOf(engines, host))),
  ] as const;
  const inContainers = [seed, ...joiners, ...(isHostProcess ? [] : hosts)];
  const joining = planJoining(settings, inContainers);
  const roster = planRoster(names.prefix, inContainers, settings.events);
  const declared = settings.metrics && memberNamesByGroup([seed, ...joiners, ...hosts]);
  const agents = {
    seed,
    joiners: [],
    groups: otherGroups(joiners),
    hosts,
    isHostProcess,
    expected: [],
    views,
    ...joining,
    seedConfig: { ...joining.seedConfig, roster, ...(declared && { declared }) },
  };
  return withJoiners(agents, joiners, engines);
}

/** The agents with these joiners, which are then expected and asked instead of the previous ones. */
export function withJoiners(
  agents: Agents,
  joiners: readonly PlannedMember[],
  engines: Engines,
): Agents {
  const { seed, hosts, views } = agents;
  return {
    ...agents,
    joiners,
    expected: [seed, ...joiners, ...hosts].map(expectedMember),
    views: [
      views[0],
      ...joiners.slice(-1).map((joiner) => viewOf(engines, joiner)),
      ...(hosts.length > 0 ? views.slice(-1) : []),
    ],
  };
}

function viewOf(engines: Engines, { name, engine }: PlannedMember): View {
  return containerView({ name, engine: engineNamed(engines, engine) });
}

function otherGroups(joiners: readonly PlannedMember[]): SizedGroup[] {
  const others = joiners.filter(({ group }) => group !== defaultGroup);
  return [...Map.groupBy(others, ({ group }) => group)].map(([name, members]) => ({
    name,
    count: members.length,
    image: members[0]!.container.image,
  }));
}

function memberNamesByGroup(members: readonly PlannedMember[]): Record<string, string[]> {
  const nameOf = ({ name, container }: PlannedMember) => container.advertised?.memberName ?? name;
  const groups = [...Map.groupBy(members, ({ group }) => group)];
  return Object.fromEntries(groups.map(([group, inGroup]) => [group, inGroup.map(nameOf)]));
}

function expectedMember({ name, address, tags, container }: PlannedMember): ExpectedMember {
  const { advertised, port } = container;
  return {
    name,
    ...(advertised && { memberName: advertised.memberName }),
    address: advertised?.address ?? address,
    ...(port !== undefined && { port }),
    tags: { ...tags, ...advertisedTags(advertised) },
  };
}

/** Several engines pull the images from the registry. */
export function imageOnEngines(settings: ClusterSettings, ref: string): string {
  return hasEngineList(settings) ? orUnknown(registryImageName(registryOf(settings), ref)) : ref;
}

/** Returns a function that gives a member its group's tags and image. Each image is hashed only once. */
function memberPlanner({ settings, names, fallbacks, extension, workloadImages }: MemberPlanInput) {
  const { groups, tags } = settings;
  const serfImage = (choice: ImageChoice) => imageRef(names.prefix, imageChoice(choice, fallbacks));
  const mainImage = serfImage(settings);
  const images = new Map(
    groups.map(({ name, image }) => [
      name,
      workloadImages.get(name)?.ref ??
        extension.groups.get(name)?.image ??
        serfImage({ ...settings, ...image }),
    ]),
  );
  return (member: PlacedMember, overrides: Partial<AgentContainer>): PlannedMember => {
    const group = groups.find(({ name }) => name === member.group);
    const image = images.get(member.group) ?? mainImage;
    const groupTags = { ...group?.tags, ...extension.groups.get(member.group)?.tags };
    const options = fixedOptions(agentOptionsOf(settings, member.group));
    const container = {
      ...plainContainer({ ...settings, names }, member, imageOnEngines(settings, image)),
      ...(Object.keys(options).length > 0 && { options }),
      ...overrides,
    };
    return {
      ...member,
      tags: memberTags(member.group, tags, groupTags),
      container: withAdvertising(container, settings, names.prefix),
    };
  };
}

/**
 * Plans what the members in containers are configured with. All but the seed get their join address from an output.
 *
 * @param members the seed first.
 */
function planJoining(settings: ClusterSettings, members: readonly PlannedMember[]): JoinPlan {
  const { advertise, gossipPort, hostAgentPort, join, peers, subnet } = settings;
  const isHostFirst = join === "gateway";
  const gateway = gossipEndpoint({ address: advertise ?? subnet.gateway, port: hostAgentPort });
  const seed = members[0]!.container;
  // Docker Desktop has at times not forwarded published ports to containers on its host network:
  // https://github.com/docker/for-mac/issues/5678
  const hasFallback = seed.publish !== undefined && advertise === undefined && !isHostFirst;
  const { edition, scriptHashes } = planEdition(settings);
  const oneOfEachGroup = new Map(members.map((member) => [member.group, member])).values();
  const groups = [...oneOfEachGroup].map(
    ({ group, tags, container: { rpcPort, workload } }): GroupSettings => {
      const agent = agentOptionsOf(settings, group);
      const templates = templatesConfigOf(settings, group);
      const workloadPorts = workloadPortsOf(settings, group);
      return {
        group,
        tags,
        eventHandlers: eventHandlers(handlersOf(settings, group)),
        ...(edition && { edition }),
        ...(group === "seed" && scriptHashes && { scriptHashes }),
        ...(agent && { agent }),
        ...(workload && { count: members.filter((member) => member.group === group).length }),
        ...(templates && { templates }),
        ...(workloadPorts && { workloadPorts }),
        ...(rpcPort !== undefined && { place: { rpcPort } }),
        ...(advertise !== undefined && { joinPort: gossipPort }),
        ...(group === "host" && hasFallback && { fallbackAddress: gossipEndpoint(seed) }),
        ...(group === "seed" && peers.length > 0 && { peers }),
      };
    },
  );
  const groupNamed = (name: string) => groups.find(({ group }) => group === name);
  return {
    seedConfig: withJoinAddress(groupNamed("seed")!, isHostFirst ? gateway : subnet.seed),
    joinerGroups: groups.filter(({ group }) => group !== "seed" && group !== "host"),
    hostGroup: groupNamed("host"),
    isHostFirst,
    gateway,
    endpoint: endpointOf(seed),
  };
}

/** The `host:port` at which the host reaches the seed. */
export function endpointOf(seed: AgentContainer): string {
  return seed.advertised ? advertisedEndpoint(seed) : gossipEndpoint(seed.publish ?? seed);
}

/** The specs of all members, including the start options of a host agent process. */
export function allContainers({ seed, joiners, hosts }: Agents): AgentContainer[] {
  return [seed, ...joiners, ...hosts].map(({ container }) => container);
}

export function containersOf({ seed, joiners, hosts, isHostProcess }: Agents) {
  const all = [seed, ...joiners, ...(isHostProcess ? [] : hosts)];
  return new Map(all.map(({ name, container }) => [name, container]));
}

/** The value of the spec label of an agent's container. */
export function specOf(container: AgentContainer): string {
  return hashOf(describeContainer(container));
}
