import * as pulumi from "@pulumi/pulumi";
import { hashOf } from "../../lib/cluster/containers/description.ts";
import { readyTimeouts } from "../../lib/cluster/containers/readiness.ts";
import { plannedMembers } from "../../lib/cluster/events/members.ts";
import { hubOf } from "../../lib/cluster/results/addressees.ts";
import { guestPatternsOf } from "../../lib/cluster/membership/own.ts";
import type { Presence } from "../../lib/cluster/membership/presence.ts";
import { type Agents, declaredGroups, withJoiners } from "../../lib/cluster/plan/agents.ts";
import { agentsCheck, finalCheck, hasStartOrder } from "../../lib/cluster/rollout/plan.ts";
import { removedEngines, storedEngine } from "../../lib/docker/storedEngines.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import { identify } from "../runtime/resourceRecord.ts";
import type { ScriptComponent } from "../runtime/runScript.ts";
import type { StackEngines } from "./engines.ts";
import type { MemberContainer, Members } from "./clusterBase.ts";
import { ConvergenceCheck } from "./convergenceCheck.ts";
import { declareEvents } from "./memberEvents.ts";

export interface FormedCluster {
  /** Completes when the whole cluster has formed. */
  readonly whole: pulumi.Resource;
  /** The members at the end of this run. */
  readonly presence: pulumi.Output<Presence>;
  /** Completes when the members have, apart from the workloads that follow them. Without those it is the same check. */
  readonly agents: pulumi.Resource;
  /** The convergence checks, and the events. */
  readonly resources: readonly ScriptComponent[];
}

/** The members that a convergence check waits for. */
interface Checked {
  readonly agents: Agents;
  readonly containers: readonly MemberContainer[];
  readonly resources: pulumi.Resource[];
  readonly guests: readonly string[];
}

/** Declares the convergence checks, and the last step of the events. */
export function declareConvergence(
  plan: StackPlan,
  engines: StackEngines,
  seed: Members,
  joiners: Members,
  host: Members | undefined,
): FormedCluster {
  const { settings, names, labels, agents } = plan;
  const resources = [seed, joiners, host].filter((members) => members !== undefined);
  const containers = resources.flatMap((members) => members.containers);
  const all: Checked = { agents, containers, resources, guests: settings.guests };
  const first = hasStartOrder(plan) ? withoutWorkloads(plan, all, joiners) : all;

  // A host agent process from a previous configuration may still be a member.
  const mayHaveOldProcess = host === undefined && plan.cluster.mayHaveProcess;
  const check = (name: string, checked: Checked, task: string) => {
    const args = {
      task,
      dependsOn: checked.resources,
      expected: checked.agents.expected,
      views: checked.agents.views,
      ...(mayHaveOldProcess && { formerHostDir: names.hostAgentDir }),
      engines: plan.engines,
      leaving: membersOnRemovedEngines(plan),
      guests: checked.guests,
      readyTimeouts: checked.containers.some(({ hasWorkload }) => hasWorkload)
        ? readyTimeouts(settings)
        : {},
      network: names.network,
      labels,
      profile: settings.profile,
      timeout: settings.convergenceTimeout,
      revisions: pulumi.all([
        ...checked.containers.map(({ resource }) => resource.id),
        ...(host?.revision === undefined ? [] : [host.revision]),
        ...engines.map(({ storage }) => storage.files.generation),
        ...(checked === all ? eventsRevision(agents) : []),
      ]),
    };
    return new ConvergenceCheck(plan.nameOf(name), args, plan);
  };
  const early = first === all ? undefined : check("agents-convergence", first, agentsCheck);
  if (early) identify(early, { role: "agentsConvergence" });
  const whole = check("convergence", all, early ? finalCheck : agentsCheck);
  // A handler may need an app, so the events are confirmed after the releases.
  const { ready } = plan.change.slotOf(finalCheck);
  const ids = ready.then(() => containers.map(({ resource }) => resource.id));
  const events = declareEvents(plan, { ...eventRoute(plan), containers: ids }, whole);
  const presence = whole.presence();
  return {
    whole,
    presence,
    agents: early ?? whole,
    resources: [early, whole, events].filter((step) => step !== undefined),
  };
}

/** A handler may set tags, which the output `members` has. So the check runs again if the declared events do. */
function eventsRevision(agents: Agents): string[] {
  const handling = declaredGroups(agents).filter(({ events }) => events !== undefined);
  if (handling.length === 0) return [];
  return [hashOf(handling.map(({ events, edition }) => [events, edition?.hash]))];
}

/** They stay in the check's input after Pulumi has deleted them, or the next preview would show a change. */
function membersOnRemovedEngines({ recorded, engines }: StackPlan): readonly string[] | undefined {
  const removed = removedEngines(recorded.engineHosts, engines).map(({ name }) => name);
  const names = [...recorded.engines].filter(([, { name }]) => removed.includes(name));
  if (names.length === 0) return recorded.convergence?.leaving;
  return names.map(([name]) => name).sort();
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

function eventRoute(plan: StackPlan) {
  const { seed, joiners, hosts } = plan.agents;
  const planned = plannedMembers(plan, [seed, ...joiners, ...hosts]);
  const { name, engine } = hubOf(planned);
  return {
    sender: { kind: "container", name, engine: storedEngine(engine) } as const,
    members: planned.map(({ name, group, address }) => ({ name, group, address })),
    groups: planned.map(({ group }) => group),
  };
}
