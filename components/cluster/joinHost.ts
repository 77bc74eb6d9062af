import type * as pulumi from "@pulumi/pulumi";
import { hasStartOrder } from "../../lib/cluster/rollout/plan.ts";
import { hasEngineList } from "../../lib/settings/engines.ts";
import { UserError } from "../../lib/system/errors.ts";
import { unlessRolling } from "../planning/model/stackPlan.ts";
import type { ClusterBase, MemberContainer, Members } from "./clusterBase.ts";
import { EngineHosts } from "./engineHosts.ts";
import { HostAgent } from "./hostAgent.ts";
import { HostContainer } from "./hostContainer.ts";
import { refuseFurtherChildren } from "./resourceOptions.ts";

export interface JoinHostArgs {
  /** The network, the volumes and the keys. */
  readonly base: ClusterBase;
  /** The `host:port` that the host agent joins. With `join: gateway`, the others join the host agent instead. */
  readonly joinAddress: pulumi.Input<string>;
  /** The joiners. On several Docker engines, each host's agent starts after those on its engine. */
  readonly after: Members;
}

/**
 * The host-side join. A command resource starts the agent as a process; on another machine, the agent is a container.
 *
 * @returns undefined if the setting `hostAgent` is false.
 */
export function joinHost(name: string, args: JoinHostArgs): Members | undefined {
  const { base, joinAddress, after } = args;
  // With another name, Pulumi would delete the previous resource last, and so stop the agent of the new one.
  if (name !== "host")
    throw new UserError(`index.ts gives joinHost the name ${name}, but it must be host.`);
  const joiners = unlessRolling(base.plan, after)
    .flatMap(({ containers }) => containers)
    // In a stack with a start order, the workloads follow the hosts.
    .filter(({ hasWorkload }) => !hasWorkload || !hasStartOrder(base.plan));
  const host = base.firstHost ?? declareHostAgent(base, joinAddress, joiners);
  if (host !== undefined) refuseFurtherChildren(host);
  return host;
}

/** Declares the host agent as a process or in containers, as the stack requires. */
export function declareHostAgent(
  base: ClusterBase,
  joinAddress: pulumi.Input<string>,
  after: readonly MemberContainer[],
): Members | undefined {
  const { agents, cluster, nameOf, settings } = base.plan;
  if (agents.hosts.length === 0) return undefined;
  if (hasEngineList(settings))
    return new EngineHosts(nameOf("hosts"), { base, joinAddress, after }, cluster.options);
  const [{ link, network, storage }] = base.engines;
  const Host = agents.isHostProcess ? HostAgent : HostContainer;
  return new Host(
    nameOf("host"),
    { base, joinAddress },
    { ...link, dependsOn: [storage, network] },
  );
}
