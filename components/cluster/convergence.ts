import * as pulumi from "@pulumi/pulumi";
import type { Member } from "../../lib/serf/members.ts";
import { nameOn } from "../../lib/naming/names.ts";
import { convergenceType, processLimitsType } from "../../lib/naming/resourceTypes.ts";
import { processLimit } from "../../lib/cluster/containers/description.ts";
import type { EngineRosterInput, EngineRosterResult } from "../../lib/cluster/containers/guests.ts";
import type { ProcessLimitsInput } from "../../lib/cluster/containers/lifecycle.ts";
import type { ConvergenceInput } from "../../lib/cluster/membership/convergence.ts";
import type { MemberEventsInput } from "../../lib/cluster/membership/events.ts";
import { after, type StackPlan } from "../stack/plan.ts";
import { type Printed, type ProgramInput, ProgramRun } from "../stack/runProgram.ts";
import type { StackEngines } from "./engines.ts";
import type { Members } from "./member.ts";

/** The wait for the cluster to form, the limits of its containers, set meanwhile, and the events, sent afterwards. */
export function declareConvergence(
  plan: StackPlan,
  engines: StackEngines,
  seed: Members,
  joiners: Members,
  host: Members | undefined,
) {
  const { nameOf, settings, names, labels, agents, generations } = plan;
  const isSpread = agents.engines.length > 0;
  // Both orders are in the state of existing stacks, where another one would be a change.
  const inOrder = isSpread ? [seed, host, joiners] : [seed, joiners, host];
  const containers = inOrder.flatMap((one) => one?.containers ?? []);

  const limits = engines.map(({ named, link }) => {
    const there = containers.filter(({ engine }) => engine.named === named);
    const generation = generations.ofProcessLimits;
    // The provider's container has no input for it.
    const input: ProgramInput<ProcessLimitsInput> = {
      containers: pulumi.all(there.map(({ resource }) => resource.id)),
      limit: processLimit,
      generation,
    };
    const name = nameOn(named, nameOf("process-limits"));
    const run = { outputs: () => ({ generation }), create: "processLimits", input };
    return new ProgramRun(processLimitsType, name, run, link);
  });
  const roster = isSpread ? declareRoster(plan, after(plan, ...inOrder)) : undefined;

  const incarnations = pulumi.all([
    ...containers.map(({ resource }) => resource.id),
    ...(host?.incarnation === undefined ? [] : [host.incarnation]),
    ...engines.map(({ storage }) => storage.files.generation),
  ]);
  const mayBeLeft = host === undefined && plan.cluster.mayHaveProcess;
  // In the order in which states have them, and without what is empty: another text would be a change.
  const input: ProgramInput<ConvergenceInput> = {
    expected: agents.expected,
    views: agents.views,
    // A process of an earlier configuration.
    ...(mayBeLeft && { formerHostDir: names.hostAgentDir }),
    ...(isSpread && { engines: agents.engines }),
    ...(settings.guests.length > 0 && { guests: settings.guests }),
    network: names.network,
    labels,
    profile: settings.profile,
    timeout: settings.convergenceTimeout,
    incarnations,
    leaving: roster?.leaving,
  };
  const membersIn = (printed: Printed) =>
    printed.apply((text): readonly Member[] =>
      text === undefined
        ? agents.expected.map(({ name, address, tags }) => ({
            name,
            address,
            status: "alive",
            tags,
          }))
        : (JSON.parse(text) as Member[]),
    );
  const run = {
    inputs: { timeout: settings.convergenceTimeout },
    create: "converge form",
    input,
    first: [...inOrder, roster?.resource].filter((one) => one !== undefined),
    outputs: (printed: Printed) => ({ members: membersIn(printed) }),
  };
  const convergence = new ProgramRun(convergenceType, nameOf("convergence"), run, plan.engine);
  const members = membersIn(convergence.printed);
  const sent = { sender: agents.views[0], members, incarnations };
  const events = declareEvents(plan, sent, convergence);
  return { formed: convergence, members, resources: [...limits, convergence, events] };
}

/** Members on engines that are not listed any more are deleted at the very end, so the cluster forms with them. */
function declareRoster(
  { agents, labels, nameOf }: StackPlan,
  opts: pulumi.ComponentResourceOptions,
) {
  const input: EngineRosterInput = { engines: agents.engines, labels };
  // The output of the last run says which engines it listed.
  const run = { create: "engineRoster", input, remembers: true };
  const resource = new ProgramRun("serf:engines:Roster", nameOf("roster"), run, opts);
  const leaving = resource.printed.apply((text = "{}") => {
    // In the states of the first version it is the engines alone.
    const result = JSON.parse(text) as Partial<EngineRosterResult>;
    return result.leaving?.length ? result.leaving : undefined;
  });
  return { resource, leaving };
}

/** The events that are sent after each deployment that has changed the members, if the stack has any. */
export function declareEvents(
  plan: StackPlan,
  args: ProgramInput<Omit<MemberEventsInput, "events">>,
  formed: pulumi.Resource,
): pulumi.Resource | undefined {
  const { events } = plan.settings;
  if (events.length === 0) return undefined;
  const run = {
    inputs: { events },
    create: "memberEvents",
    input: { events, ...args },
    // From its previous output the program knows for which members it ran last.
    remembers: true,
  };
  const options = after(plan, formed);
  return new ProgramRun("serf:cluster:MemberEvents", plan.nameOf("events"), run, options);
}
