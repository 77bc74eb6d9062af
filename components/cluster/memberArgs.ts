/** Takes from the plan what the components with members need, so that they do not have to know the plan. */
import type * as pulumi from "@pulumi/pulumi";
import { createVolumes } from "../../lib/apps/dataFolders.ts";
import { stopContainer } from "../../lib/apps/instances.ts";
import { portProxyName } from "../../lib/apps/balancer/ports.ts";
import { originLabels } from "../../lib/naming/labels.ts";
import { serviceName } from "../../lib/naming/names.ts";
import { onEngine } from "../../lib/docker/scope.ts";
import { type PlannedMember, specOf } from "../../lib/cluster/plan/agents.ts";
import { awaited, type StackPlan } from "../stack/plan.ts";
import { isReadOnlyRun } from "../stack/runMode.ts";
import { engineOf, type StackEngine, type StackEngines } from "./engines.ts";
import type { JoinerArgs } from "./joiners.ts";
import type { MemberArgs, Members } from "./member.ts";
import type { SeedArgs } from "./seed.ts";

export function memberArgs(
  { labels, generations, change }: StackPlan,
  engines: StackEngines,
  member: PlannedMember,
): MemberArgs {
  const { id, name, container } = member;
  return {
    id,
    container,
    engine: engineOf(engines, member),
    labels,
    generation: generations.ofContainer(name),
    recordedId: generations.recorded.containerIds.get(name),
    slot: change?.slotOf(name),
  };
}

export function seedArgs(plan: StackPlan, engines: StackEngines): SeedArgs {
  const { seed } = plan.agents;
  const isRolling = plan.settings.maxUnavailable !== undefined;
  return {
    member: memberArgs(plan, engines, seed),
    // Not from `plan.change`, which a preview lacks: a saved plan must have the same dependencies as its `up`.
    isReplacedLast: isRolling && plan.generations.isReplaced(seed.name, specOf(seed.container)),
  };
}

export function joinerArgs(plan: StackPlan, engines: StackEngines, index: number): JoinerArgs {
  const joiner = plan.agents.joiners[index]!;
  const member = memberArgs(plan, engines, joiner);
  return {
    ...member,
    leaveQueue: joiner.turn,
    prepare: isReadOnlyRun() ? undefined : preparationOf(plan, member.engine, joiner),
  };
}

/** @param firstHost the host's agent, if the other members join that one. */
export function seedOptions(
  plan: StackPlan,
  [{ link, storage }]: StackEngines,
  firstHost: Members | undefined,
): pulumi.ComponentResourceOptions {
  return { ...link, dependsOn: [storage, ...awaited(plan, firstHost)] };
}

/** With several engines a joiner depends on its own engine only, so that a lost one can be dropped from the state. */
export function joinersOptions(
  plan: StackPlan,
  engines: StackEngines,
  firstHost: Members | undefined,
): pulumi.ComponentResourceOptions {
  const hasSeveralEngines = plan.agents.engines.length > 0;
  return hasSeveralEngines ? plan.cluster.options : seedOptions(plan, engines, firstHost);
}

/** What a balancer needs before its container is created; undefined for other joiners. */
function preparationOf(
  { generations, labels, lease, names }: StackPlan,
  { named }: StackEngine,
  { group, container: { ownMounts = [], ports = [] } }: PlannedMember,
): JoinerArgs["prepare"] {
  const volumes = ownMounts.map(({ volume, path }) => ({ name: volume, path }));
  const portProxies = ports
    .map(({ port }) => portProxyName(serviceName(names.prefix, group), port))
    .filter((proxy) => generations.runs(proxy));
  if (volumes.length + portProxies.length === 0) return undefined;
  return async () => {
    // Docker would create the volumes without the labels by which they are found.
    await onEngine(named, () => createVolumes(volumes, { ...labels, ...originLabels(lease) }));
    // A single balancer takes its ports back from the port proxies, which Pulumi deletes only at the end.
    await Promise.all(portProxies.map((proxy) => stopContainer(proxy, 1)));
  };
}
