import * as pulumi from "@pulumi/pulumi";
import { hostNetwork } from "../../lib/cluster/containers/description.ts";
import type {
  RemovedEnginesInput,
  RemovedEnginesResult,
} from "../../lib/cluster/containers/guests.ts";
import { readyTimeouts } from "../../lib/cluster/containers/readiness.ts";
import type { HandlingMember } from "../../lib/cluster/events/send.ts";
import type { StoredConvergenceInput } from "../../lib/cluster/membership/convergence.ts";
import { asListed, guestPatternsOf } from "../../lib/cluster/membership/own.ts";
import { storedView } from "../../lib/cluster/membership/views.ts";
import { type Agents, withJoiners } from "../../lib/cluster/plan/agents.ts";
import { agentsCheck, finalCheck, hasStartOrder } from "../../lib/cluster/rollout/plan.ts";
import { engineNamed } from "../../lib/docker/engine.ts";
import { storedEngine, storedEngines } from "../../lib/docker/storedEngines.ts";
import { convergenceType } from "../../lib/naming/resourceTypes.ts";
import { gossipPort, rpcPort } from "../../lib/serf/config.ts";
import type { ExpectedMember, Member } from "../../lib/serf/members.ts";
import { hasEngineList } from "../../lib/settings/engines.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { promised } from "../runtime/pulumiInternals.ts";
import { optionsAfter, type StackPlan } from "../planning/model/stackPlan.ts";
import { ScriptComponent, type ScriptInput, type ScriptOutput } from "../runtime/runScript.ts";
import type { StackEngines } from "./engines.ts";
import type { MemberContainer, Members } from "./clusterBase.ts";
import { declareEvents } from "./memberEvents.ts";

export interface FormedCluster {
  /** Completes when the whole cluster has formed. */
  readonly whole: pulumi.Resource;
  /** The members as the seed saw them then. */
  readonly members: pulumi.Output<readonly Member[]>;
  /** Completes when the members have, apart from the workloads that follow them. Without those it is the same check. */
  readonly agents: pulumi.Resource;
  /** The convergence checks, and the events. */
  readonly resources: readonly (pulumi.Resource | undefined)[];
}

/** The members that a convergence check waits for. */
interface Checked {
  readonly agents: Agents;
  readonly containers: readonly MemberContainer[];
  readonly resources: readonly pulumi.Resource[];
  readonly guests: readonly string[];
}

/** Declares the convergence checks, and the events, which are sent afterwards. */
export function declareConvergence(
  plan: StackPlan,
  engines: StackEngines,
  seed: Members,
  joiners: Members,
  host: Members | undefined,
): FormedCluster {
  const { nameOf, settings, names, labels, agents, link, change } = plan;
  const hasSeveralEngines = hasEngineList(settings);
  // Both orders occur in existing states; any other order would show as a change.
  const inOrder = hasSeveralEngines ? [seed, host, joiners] : [seed, joiners, host];
  const resources = inOrder.filter((members) => members !== undefined);
  const containers = resources.flatMap((members) => members.containers);
  const all: Checked = { agents, containers, resources, guests: settings.guests };
  const first = hasStartOrder(plan) ? withoutWorkloads(plan, all, joiners) : all;

  const removed = hasSeveralEngines ? declareRemovedEngines(plan, first.resources) : undefined;

  // A host agent process from a previous configuration may still be a member.
  const mayHaveOldProcess = host === undefined && plan.cluster.mayHaveProcess;
  // Waits until the expected members, and no others, see each other alive.
  const declareCheck = (name: string, checked: Checked, task: string) => {
    const { expected, views } = checked.agents;
    const timeout = settings.convergenceTimeout;
    // Existing states have these keys in this order, without empty values; anything else would run the command again.
    const input: ScriptInput<StoredConvergenceInput> = {
      expected,
      views: views.map(storedView),
      ...(mayHaveOldProcess && { formerHostDir: names.hostAgentDir }),
      ...(hasSeveralEngines && { engines: storedEngines(engines) }),
      ...(checked.guests.length > 0 && { guests: checked.guests }),
      ...(checked.containers.some(({ hasWorkload }) => hasWorkload) && {
        readyTimeouts: readyTimeouts(settings),
      }),
      network: names.network,
      labels,
      profile: settings.profile,
      timeout,
      revisions: pulumi.all([
        ...checked.containers.map(({ resource }) => resource.id),
        ...(host?.revision === undefined ? [] : [host.revision]),
        ...engines.map(({ storage }) => storage.files.generation),
      ]),
      leaving: removed?.leaving,
    };
    const slot = change.slotOf(task);
    // Only the command waits for the members, and not its component, so that Pulumi starts it sooner.
    const awaited = slot.ready.then(() => checked.resources.concat(removed?.resource ?? []));
    const run = {
      inputs: { timeout },
      create: "converge form",
      input,
      foldsInput: true,
      commandOptions: { dependsOn: [promised(awaited)] },
      outputs: (printed: ScriptOutput) => ({ members: membersIn(printed, expected) }),
    };
    const check = new ScriptComponent(convergenceType, nameOf(name), run, link);
    slot.report(knownValue(check.printed));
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
  const members = membersIn(whole.printed, agents.expected);
  return { whole, members, agents: early ?? whole, resources: [early, whole, events] };
}

/** In a unit test no command prints anything, so the expected members count as alive. */
function membersIn(
  printed: ScriptOutput,
  expected: readonly ExpectedMember[],
): pulumi.Output<readonly Member[]> {
  return printed.apply((text): readonly Member[] =>
    text === undefined
      ? expected.map((member) => asListed({ ...member, status: "alive" }))
      : (JSON.parse(text) as Member[]),
  );
}

/**
 * Finds the members on engines that were removed from the setting `engines`. Pulumi deletes them last, so the
 * convergence check must allow for them.
 */
function declareRemovedEngines(plan: StackPlan, members: readonly pulumi.Resource[]) {
  const input: RemovedEnginesInput = { engines: storedEngines(plan.engines), labels: plan.labels };
  // The output of the last run says which engines it listed.
  const run = { create: "engineRoster", input, remembers: true };
  const options = optionsAfter(plan, ...members);
  const resource = new ScriptComponent("serf:engines:Roster", plan.nameOf("roster"), run, options);
  const leaving = resource.printed.apply((text = "{}") => {
    // In states of format 1 the output has only the engines.
    const result = JSON.parse(text) as Partial<RemovedEnginesResult>;
    return result.leaving?.length ? result.leaving : undefined;
  });
  return { resource, leaving };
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
