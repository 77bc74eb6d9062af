import * as pulumi from "@pulumi/pulumi";
import { hostNetwork } from "../../lib/cluster/containers/description.ts";
import { readyTimeouts } from "../../lib/cluster/containers/readiness.ts";
import type { HandlingMember } from "../../lib/cluster/events/send.ts";
import { guestPatternsOf } from "../../lib/cluster/membership/own.ts";
import { storedView } from "../../lib/cluster/membership/views.ts";
import { type Agents, withJoiners } from "../../lib/cluster/plan/agents.ts";
import { agentsCheck, finalCheck, hasStartOrder } from "../../lib/cluster/rollout/plan.ts";
import { engineNamed } from "../../lib/docker/engine.ts";
import { storedEngine, storedEngines } from "../../lib/docker/storedEngines.ts";
import { perEngineName } from "../../lib/naming/names.ts";
import { gossipPort, rpcPort } from "../../lib/serf/config.ts";
import { hasEngineList } from "../../lib/settings/engines.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { optionsAfter, type StackPlan } from "../planning/model/stackPlan.ts";
import { Convergence, type ConvergenceArgs } from "./convergence.ts";
import { RemovedEngines } from "./removedEngines.ts";
import type { StackEngines } from "./engines.ts";
import type { MemberContainer, Members } from "./clusterBase.ts";
import { declareEvents } from "./memberEvents.ts";
import { ProcessLimits } from "./processLimits.ts";

export interface FormedCluster {
  /** Completes when the whole cluster has formed. */
  readonly whole: Convergence;
  /** Completes when the members have, apart from the workloads that follow them. Without those it is the same check. */
  readonly agents: Convergence;
  /** The convergence checks, and the resources that run beside and after them. */
  readonly resources: readonly (pulumi.Resource | undefined)[];
}

/** The members that a convergence check waits for. */
interface Checked {
  readonly agents: Agents;
  readonly containers: readonly MemberContainer[];
  readonly resources: readonly pulumi.Resource[];
  readonly guests: readonly string[];
}

/**
 * Declares the convergence checks, the process limits, which are set meanwhile, and the events, which are sent
 * afterwards.
 */
export function declareConvergence(
  plan: StackPlan,
  engines: StackEngines,
  seed: Members,
  joiners: Members,
  host: Members | undefined,
): FormedCluster {
  const { nameOf, settings, names, labels, agents, generations, link, change } = plan;
  const hasSeveralEngines = hasEngineList(settings);
  // Both orders occur in existing states; any other order would show as a change.
  const inOrder = hasSeveralEngines ? [seed, host, joiners] : [seed, joiners, host];
  const resources = inOrder.filter((members) => members !== undefined);
  const containers = resources.flatMap((members) => members.containers);
  const all: Checked = { agents, containers, resources, guests: settings.guests };
  const first = hasStartOrder(plan) ? withoutWorkloads(plan, all, joiners) : all;

  const limits = engines.map((engine) => {
    const ids = containers
      .filter((container) => container.engine === engine && !container.hasWorkload)
      .map(({ resource }) => resource.id);
    const args = { containers: ids, generation: generations.ofProcessLimits };
    return new ProcessLimits(perEngineName(engine, nameOf("process-limits")), args, engine.link);
  });
  const removed = hasSeveralEngines
    ? new RemovedEngines(
        nameOf("roster"),
        { engines: storedEngines(engines), labels },
        optionsAfter(plan, ...first.resources),
      )
    : undefined;

  const revisionsOf = ({ containers }: Checked) =>
    pulumi.all([
      ...containers.map(({ resource }) => resource.id),
      ...(host?.revision === undefined ? [] : [host.revision]),
      ...engines.map(({ storage }) => storage.files.generation),
    ]);
  // A host agent process from a previous configuration may still be a member.
  const mayHaveOldProcess = host === undefined && plan.cluster.mayHaveProcess;
  const argsOf = (checked: Checked, turn: Promise<void>): ConvergenceArgs => ({
    expected: checked.agents.expected,
    timeout: settings.convergenceTimeout,
    // The key order and the omitted empty values also match existing states.
    check: {
      views: checked.agents.views.map(storedView),
      ...(mayHaveOldProcess && { formerHostDir: names.hostAgentDir }),
      ...(hasSeveralEngines && { engines: storedEngines(engines) }),
      ...(checked.guests.length > 0 && { guests: checked.guests }),
      ...(checked.containers.some(({ hasWorkload }) => hasWorkload) && {
        readyTimeouts: readyTimeouts(settings),
      }),
      network: names.network,
      labels,
      profile: settings.profile,
      revisions: revisionsOf(checked),
      leaving: removed?.leaving,
    },
    members: turn.then(() => [...checked.resources, ...(removed ? [removed] : [])]),
  });
  const declareCheck = (name: string, checked: Checked, task: string) => {
    const slot = change.slotOf(task);
    const check = new Convergence(nameOf(name), argsOf(checked, slot.ready), link);
    slot.report(knownValue(check.members));
    return check;
  };
  const early = first === all ? undefined : declareCheck("agents-convergence", first, agentsCheck);
  const whole = declareCheck("convergence", all, early ? finalCheck : agentsCheck);
  const membership = [
    agents.expected,
    containers.map(({ resource }) => resource.id),
    host?.revision,
  ];
  const events = declareEvents(plan, { ...eventRoute(plan), membership }, whole);
  return { whole, agents: early ?? whole, resources: [...limits, early, whole, events] };
}

/** The workloads count as guests, which may be members or not. */
function withoutWorkloads({ engines }: StackPlan, all: Checked, joiners: Members): Checked {
  const workloads = all.agents.joiners.filter(({ container }) => container.workload);
  const plain = all.agents.joiners.filter(({ container }) => !container.workload);
  const containers = all.containers.filter(({ hasWorkload }) => !hasWorkload);
  return {
    agents: withJoiners(all.agents, plain, engines),
    containers,
    resources: [
      ...all.resources.filter((members) => members !== joiners),
      ...containers.map(({ resource }) => resource),
    ],
    guests: [...all.guests, ...workloads.flatMap(({ name }) => guestPatternsOf(name))],
  };
}

/** The host agent's container is the only one that reaches all members, since its results are on loopback. */
function eventRoute({ agents, engines }: StackPlan) {
  const { seed, joiners, hosts, isHostProcess } = agents;
  const planned = [seed, ...joiners, ...(isHostProcess ? [] : hosts)];
  const onHost = planned.find(({ container }) => container.network === hostNetwork);
  const { name, engine } = onHost ?? seed;
  const members = planned.map(({ name, group, container }): HandlingMember => {
    const { advertised, address, port = gossipPort } = container;
    return {
      name: advertised?.memberName ?? name,
      group,
      address: container.network === hostNetwork ? "" : `${address}:${rpcPort}`,
      gossip: { address: advertised?.address ?? address, port },
    };
  });
  const sender = {
    kind: "container",
    name,
    engine: storedEngine(engineNamed(engines, engine)),
  } as const;
  return { sender, members, groups: planned.map(({ group }) => group) };
}
