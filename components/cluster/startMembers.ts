/** What the program does for the members while Pulumi deploys them. */
import * as pulumi from "@pulumi/pulumi";
import { agentContainers } from "../../lib/cluster/containers/lifecycle.ts";
import { awaitWorkloads, readyTimeouts } from "../../lib/cluster/containers/readiness.ts";
import { readWorkloads } from "../../lib/cluster/containers/workloadStates.ts";
import { listOnEach } from "../../lib/docker/engine.ts";
import { knownValue } from "../stack/outputValues.ts";
import { isReadOnlyRun } from "../stack/runMode.ts";
import type { StackPlan } from "../stack/stackPlan.ts";
import type { Convergence } from "./convergence.ts";
import type { Members } from "./member.ts";

/**
 * Rolls the members that wait for nothing, and then starts each group of workloads in its turn.
 *
 * @param agents the convergence check of the former.
 * @throws pulumi.RunError when everything has started that does not wait for a failed group.
 */
export async function startMembers(
  plan: StackPlan,
  joiners: Members,
  agents: Convergence,
): Promise<void> {
  const { change, order } = plan;
  const groups = Map.groupBy(order.workloads, ({ group }) => group);
  for (const [group, [member]] of groups) {
    const containers = joiners.containers.filter((container) => container.group === group);
    order.setContainers(group, containers);
    void order.run({ starts: [group], after: member!.container.workload!.after }, async () => {
      await order.agentsFormed.promise;
      // A release that fails between the deletion of a member and the creation of the next would leave the member down.
      // A broken group cannot wait for that, since the release may need it.
      if (change && (await isServing(plan, group))) await order.whenCalm();
      await change?.runGroup(group);
      await Promise.all(containers.map(({ resource }) => knownValue(resource.id)));
      // The convergence check waits for the groups that no other group waits for.
      if (isReadOnlyRun() || !order.isAwaited(group)) return;
      // Without `after`, a workload may keep exiting until its database runs.
      await order.whenCalm();
      await awaitGroup(plan, group);
    });
  }
  await change?.run([...groups.keys()]);
  await knownValue(agents.members);
  order.agentsFormed.resolve();
  await order.finish();
}

function membersOf({ agents }: StackPlan, group: string): string[] {
  return agents.joiners.filter((member) => member.group === group).map(({ name }) => name);
}

/** Whether the members that ran before this `up` are ready. */
async function isServing(plan: StackPlan, group: string): Promise<boolean> {
  const names = membersOf(plan, group).filter((name) => plan.generations.runs(name));
  const states = await readWorkloads(plan, names);
  return [...states.values()].every(({ reason }) => reason === undefined);
}

async function awaitGroup(plan: StackPlan, group: string): Promise<void> {
  const { engines, labels, settings } = plan;
  const names = membersOf(plan, group);
  const found = await listOnEach(engines, (engine) => agentContainers(engine, labels));
  const members = found.filter(({ name }) => names.includes(name));
  await awaitWorkloads(members, readyTimeouts(settings)).catch((error: unknown) => {
    throw new pulumi.RunError((error as Error).message);
  });
}
