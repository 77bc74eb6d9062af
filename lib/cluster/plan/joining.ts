/** Plans whom the members join, and what else their groups are configured with. */
import { type GroupConfig, type GroupSettings, withJoinAddress } from "../../serf/config.ts";
import { advertisedEndpoint, gossipEndpoint } from "../../serf/start.ts";
import { agentOptionsOf, handlersOf } from "../../settings/groups.ts";
import { eventHandlers } from "../../settings/handlers.ts";
import type { AgentContainer } from "../containers/description.ts";
import { planEdition } from "../editions/handlerFolder.ts";
import { templatesConfigOf, workloadPortsOf } from "../templates/config.ts";
import { declaredEventsOf, type EventSource } from "./events.ts";

export interface JoinPlan {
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

/**
 * All but the seed get their join address from an output.
 *
 * @param members those in containers, the seed first.
 */
export function planJoining(
  source: EventSource,
  members: readonly (Pick<GroupSettings, "group" | "tags"> & {
    readonly container: AgentContainer;
  })[],
): JoinPlan {
  const { settings } = source;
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
      const events = declaredEventsOf(source, group);
      return {
        group,
        tags,
        eventHandlers: eventHandlers(handlersOf(settings, group)),
        ...(edition && { edition }),
        ...(group === "seed" && scriptHashes && { scriptHashes }),
        ...(agent && { agent }),
        ...(workload && { count: members.filter((member) => member.group === group).length }),
        ...(templates && { templates }),
        ...(events.length > 0 && { events }),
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
