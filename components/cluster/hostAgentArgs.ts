import type * as pulumi from "@pulumi/pulumi";
import { hasStartOrder } from "../../lib/cluster/rollout/plan.ts";
import { hasEngineList } from "../../lib/settings/engines.ts";
import { agentOptionsOf } from "../../lib/settings/groups.ts";
import { unlessRolling, type StackPlan } from "../planning/model/stackPlan.ts";
import type { ClusterSecrets } from "./clusterSecrets.ts";
import { EngineHosts } from "./engineHosts.ts";
import { HostAgent } from "./hostAgent.ts";
import { HostContainer } from "./hostContainer.ts";
import type { Members } from "./member.ts";
import { memberArgs, type MemberBase } from "./memberBase.ts";

interface HostJoin {
  /** The `host:port` that the host agent joins. */
  readonly joinAddress: pulumi.Input<string>;
  readonly secrets: ClusterSecrets;
  /** Default: the host agent is the first member. */
  readonly joiners?: Members;
}

/**
 * Declares the host agent as a process or in containers, as the stack requires; undefined if the host does not join.
 */
export function declareHostAgent(
  plan: StackPlan,
  base: MemberBase,
  { joinAddress, secrets, joiners }: HostJoin,
): Members | undefined {
  const { agents, cluster, generations, labels, names, settings } = plan;
  const group = agents.hostGroup!;
  const members = agents.hosts.map((host) => memberArgs(base, host));
  const [member] = members;
  if (member === undefined) return undefined;
  if (hasEngineList(settings)) {
    const after = unlessRolling(plan, joiners)
      .flatMap(({ containers }) => containers)
      // In a stack with an order, the workloads follow the hosts.
      .filter(({ hasWorkload }) => !hasWorkload || !hasStartOrder(plan));
    const args = { joinAddress, members, group, after };
    return new EngineHosts(plan.nameOf("hosts"), args, cluster.options);
  }
  const { link, network, storage, gracefulLeave } = member.engine;
  const options = { ...link, dependsOn: [storage, network] };
  if (!agents.isHostProcess) {
    const processDir = cluster.mayHaveProcess ? names.hostAgentDir : undefined;
    return new HostContainer(member.id, { joinAddress, member, group, processDir }, options);
  }
  const { advertised, options: fixed } = member.container;
  const allOptions = agentOptionsOf(settings, "host");
  const agent = {
    dir: names.hostAgentDir,
    name: member.container.name,
    address: member.container.address,
    port: settings.hostAgentPort,
    profile: settings.profile,
    tags: agents.hosts[0]!.tags,
    image: agents.seed.container.image,
    isFirst: agents.isHostFirst,
    rpcPort: settings.rpcPort,
    labels,
    timeout: settings.convergenceTimeout,
    generation: generations.ofHostProcess,
    ...(fixed && { options: fixed }),
    ...(allOptions && { agent: allOptions }),
    ...(advertised && { advertised }),
  };
  const { gossipKey, rpcToken } = secrets;
  const args = {
    joinAddress,
    agent,
    gossipKey,
    rpcToken,
    stoppedWith: gracefulLeave,
    slot: member.slot,
  };
  return new HostAgent(member.id, args, options);
}
