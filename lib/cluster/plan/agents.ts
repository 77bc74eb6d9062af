/** Plans the members of a stack that run in containers, and the agent of the host. */
import { engineNamed, type Engines } from "../../docker/engine.ts";
import { registryImageName, registryOf } from "../../docker/images/registry.ts";
import { type Names, volumesOn } from "../../naming/names.ts";
import { orUnknown } from "../../naming/resourceTypes.ts";
import { fixedOptions, type GroupConfig, type GroupSettings } from "../../serf/config.ts";
import { type FallbackImages, type ImageChoice, imageChoice, imageRef } from "../../serf/image.ts";
import type { ExpectedMember } from "../../serf/members.ts";
import { advertisedTags } from "../../serf/start.ts";
import { memberTags } from "../../serf/tags.ts";
import { hasEngineList } from "../../settings/engines.ts";
import { agentOptionsOf } from "../../settings/groups.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { planRoster, type Roster } from "../configuration/roster.ts";
import {
  type AgentContainer,
  describeContainer,
  hashOf,
  hostNetwork,
} from "../containers/description.ts";
import { workloadMounts } from "../containers/volumes.ts";
import { hostView, type View, containerView } from "../membership/views.ts";
import { withAdvertising } from "./advertised.ts";
import type { ClusterExtension, MemberExtension } from "./extension.ts";
import { type JoinPlan, planJoining } from "./joining.ts";
import { type PlacedMember, placeMembers, type RecordedPlacement } from "./members.ts";
import { planWorkload, readWorkloadFiles, type RecordedWorkloads } from "./workload.ts";

export interface PlannedMember
  extends PlacedMember, Partial<Pick<MemberExtension, "displaces" | "whyNotReady">> {
  readonly tags: GroupConfig["tags"];
  /** The spec of the member's container, or the start options of a host agent that runs as a process. */
  readonly container: AgentContainer;
}

export interface Agents extends JoinPlan {
  readonly seed: PlannedMember;
  readonly joiners: readonly PlannedMember[];
  readonly hosts: readonly PlannedMember[];
  /** Whether the host agent of a single-engine stack runs as a process. All other members run in containers. */
  readonly isHostProcess: boolean;
  /** The members that must be alive at the end of an `up`. */
  readonly expected: readonly ExpectedMember[];
  /** The agents that are queried for the member list: the seed, the last joiner and the last host agent. */
  readonly views: readonly [View, ...View[]];
  readonly roster: Roster;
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
  const joining = planJoining({ settings, names }, inContainers);
  const declared = settings.metrics && memberNamesByGroup([seed, ...joiners, ...hosts]);
  const agents = {
    seed,
    joiners: [],
    hosts,
    isHostProcess,
    expected: [],
    views,
    ...joining,
    roster: planRoster(names.prefix, inContainers, settings.events),
    seedConfig: { ...joining.seedConfig, ...(declared && { declared }) },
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

export function withImage(member: PlannedMember, image: string): PlannedMember {
  return { ...member, container: { ...member.container, image } };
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

/** Returns a function that gives a member its container, and its group's tags. */
export function memberPlanner(input: MemberPlanInput) {
  const { settings, names, fallbacks, extension, workloadImages } = input;
  const { groups, tags, limits, profile } = settings;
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
  return (member: PlacedMember, overrides: Partial<AgentContainer> = {}): PlannedMember => {
    const group = groups.find(({ name }) => name === member.group);
    const image = images.get(member.group) ?? mainImage;
    const groupTags = { ...group?.tags, ...extension.groups.get(member.group)?.tags };
    const options = fixedOptions(agentOptionsOf(settings, member.group));
    const container = {
      name: member.name,
      address: member.address,
      group: member.group,
      image: imageOnEngines(settings, image),
      network: names.network,
      volumes: volumesOn(names.volumes, member.engine),
      limits,
      profile,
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

/** The specs of all members, including the start options of a host agent process. */
export function allContainers({ seed, joiners, hosts }: Agents): AgentContainer[] {
  return [seed, ...joiners, ...hosts].map(({ container }) => container);
}

export function containersOf({ seed, joiners, hosts, isHostProcess }: Agents) {
  const all = [seed, ...joiners, ...(isHostProcess ? [] : hosts)];
  return new Map(all.map(({ name, container }) => [name, container]));
}

/** The configurations of the members in containers, the seed's first. */
export function declaredGroups({ seedConfig, joinerGroups, hostGroup }: Agents): GroupSettings[] {
  return [seedConfig, ...joinerGroups, ...(hostGroup ? [hostGroup] : [])];
}

/** The value of the spec label of an agent's container. */
export function specOf(container: AgentContainer): string {
  return hashOf(describeContainer(container));
}
