import * as pulumi from "@pulumi/pulumi";
import { readyTimeouts } from "../../lib/cluster/containers/readiness.ts";
import { storedView } from "../../lib/cluster/membership/views.ts";
import { storedEngines } from "../../lib/docker/storedEngines.ts";
import { perEngineName } from "../../lib/naming/names.ts";
import { hasEngineList } from "../../lib/settings/engines.ts";
import { optionsAfter, type StackPlan } from "../stack/stackPlan.ts";
import { Convergence } from "./convergence.ts";
import { EngineRoster } from "./engineRoster.ts";
import type { StackEngines } from "./engines.ts";
import type { Members } from "./member.ts";
import { MemberEvents, type MemberEventsArgs } from "./memberEvents.ts";
import { ProcessLimits } from "./processLimits.ts";

export interface FormedCluster {
  /** Completes when the cluster has formed. */
  readonly convergence: Convergence;
  /** The convergence check, and the resources that run beside and after it. */
  readonly resources: readonly (pulumi.Resource | undefined)[];
}

/**
 * Declares the convergence check, the process limits, which are set meanwhile, and the events, which are sent
 * afterwards.
 */
export function declareConvergence(
  plan: StackPlan,
  engines: StackEngines,
  seed: Members,
  joiners: Members,
  host: Members | undefined,
): FormedCluster {
  const { nameOf, settings, names, labels, agents, generations } = plan;
  const hasSeveralEngines = hasEngineList(settings);
  // Both orders occur in existing states; any other order would show as a change.
  const inOrder = hasSeveralEngines ? [seed, host, joiners] : [seed, joiners, host];
  const containers = inOrder.flatMap((members) => members?.containers ?? []);

  const limits = engines.map((engine) => {
    const ids = containers
      .filter((container) => container.engine === engine && !container.hasWorkload)
      .map(({ resource }) => resource.id);
    const args = { containers: ids, generation: generations.ofProcessLimits };
    return new ProcessLimits(perEngineName(engine, nameOf("process-limits")), args, engine.link);
  });
  const roster = hasSeveralEngines
    ? new EngineRoster(
        nameOf("roster"),
        { engines: storedEngines(engines), labels },
        optionsAfter(plan, ...inOrder),
      )
    : undefined;

  const incarnations = pulumi.all([
    ...containers.map(({ resource }) => resource.id),
    ...(host?.incarnation === undefined ? [] : [host.incarnation]),
    ...engines.map(({ storage }) => storage.files.generation),
  ]);
  // A host agent process from a previous configuration may still be a member.
  const mayHaveOldProcess = host === undefined && plan.cluster.mayHaveProcess;
  const convergence = new Convergence(
    nameOf("convergence"),
    {
      expected: agents.expected,
      timeout: settings.convergenceTimeout,
      // The key order and the omitted empty values also match existing states.
      check: {
        views: agents.views.map(storedView),
        ...(mayHaveOldProcess && { formerHostDir: names.hostAgentDir }),
        ...(hasSeveralEngines && { engines: storedEngines(engines) }),
        ...(settings.guests.length > 0 && { guests: settings.guests }),
        ...(containers.some(({ hasWorkload }) => hasWorkload) && {
          readyTimeouts: readyTimeouts(settings),
        }),
        network: names.network,
        labels,
        profile: settings.profile,
        incarnations,
        leaving: roster?.leaving,
      },
      members: [...inOrder, roster].filter((resource) => resource !== undefined),
    },
    plan.link,
  );
  const eventArgs = {
    sender: storedView(agents.views[0]),
    members: convergence.members,
    incarnations,
  };
  const events = declareEvents(plan, eventArgs, convergence);
  return { convergence, resources: [...limits, convergence, events] };
}

/** Undefined if the stack has no events. */
export function declareEvents(
  plan: StackPlan,
  args: Omit<MemberEventsArgs, "events">,
  formed: pulumi.Resource,
): MemberEvents | undefined {
  const { events } = plan.settings;
  if (events.length === 0) return undefined;
  return new MemberEvents(plan.nameOf("events"), { events, ...args }, optionsAfter(plan, formed));
}
