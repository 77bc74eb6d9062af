/**
 * A workload is paused together with its agent, which the other members then mark as failed. By itself Serf takes up to
 * a minute to notice that it is back.
 */
import type { Engines } from "../../../docker/engine.ts";
import { type FoundContainer, runningAgentContainers } from "../../../docker/found.ts";
import { poll } from "../../../system/poll.ts";
import { onOneLine, printNote } from "../../../output/printable.ts";
import { groupLabel, type Labels, workloadLabel } from "../../../naming/labels.ts";
import type { Member } from "../../../serf/members.ts";
import { agentContainersOn } from "../../containers/lifecycle.ts";
import { namedAgent, ownMembers } from "../../membership/own.ts";
import { closeViews, containerView, membersSeenBy, synchronize } from "../../membership/views.ts";

/** Milliseconds. */
const timeout = 15_000;

/** Brings the running members of a group with a workload back into the cluster. A failure must not cost the backup. */
export async function rejoinMembers(
  engines: Engines,
  labels: Labels,
  group: string,
): Promise<void> {
  try {
    const running = runningAgentContainers(await agentContainersOn(engines, labels));
    const resumed = running.filter(
      ({ labels }) => workloadLabel in labels && labels[groupLabel] === group,
    );
    if (resumed.length === 0) return;
    const failedAmong = (members: readonly Member[]) =>
      members.filter(
        ({ name, status }) => status === "failed" && resumed.some((own) => own.name === name),
      );
    const seed = containerView(running[0]!);
    const members = await poll(() => seenBySeed(running), {
      until: (members) => failedAmong(members).length === 0,
      between: (members) => synchronize(seed, failedAmong(members), timeout),
      timeout,
    }).finally(closeViews);
    const failed = failedAmong(members).map(({ name }) => name);
    if (failed.length > 0) printNote(`The other members still see ${failed.join(", ")} as failed.`);
  } catch (error) {
    const reason = onOneLine((error as Error).message);
    printNote(`It is not known whether the members of ${group} are alive again (${reason}).`);
  }
}

/**
 * Waits for members that have left and were started again. Only a member's own join ends the status `leaving`.
 *
 * @returns the names of those that the seed still does not see as alive.
 */
export async function awaitReturn(
  engines: Engines,
  labels: Labels,
  restarted: readonly FoundContainer[],
): Promise<string[]> {
  if (restarted.length === 0) return [];
  const running = runningAgentContainers(await agentContainersOn(engines, labels));
  const absentAmong = (members: readonly Member[]) =>
    restarted.filter(
      (own) => !members.some(({ name, status }) => name === own.name && status === "alive"),
    );
  const members = await poll(() => seenBySeed(running), {
    until: (members) => absentAmong(members).length === 0,
    between: async (members) => {
      const seed = members.filter(({ name }) => name === running[0]!.name);
      for (const member of absentAmong(members))
        await synchronize(containerView(member), seed, timeout);
    },
    timeout: 4 * timeout,
  }).finally(closeViews);
  return absentAmong(members).map(({ name }) => name);
}

async function seenBySeed(running: readonly FoundContainer[]): Promise<Member[]> {
  return ownMembers(await membersSeenBy(containerView(running[0]!)), running.map(namedAgent));
}
