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
    const failed = await findStillFailed(engines, labels, group);
    if (failed.length === 0) return;
    printNote(`The other members still see ${failed.join(", ")} as failed.`);
  } catch (error) {
    const reason = onOneLine((error as Error).message);
    printNote(`It is not known whether the members of ${group} are alive again (${reason}).`);
  } finally {
    await closeViews();
  }
}

async function findStillFailed(engines: Engines, labels: Labels, group: string): Promise<string[]> {
  const running = runningAgentContainers(await agentContainersOn(engines, labels));
  const resumed = running
    .filter(({ labels }) => workloadLabel in labels && labels[groupLabel] === group)
    .map(({ name }) => name);
  if (resumed.length === 0) return [];
  const seed = containerView(running[0]!);
  const failedAmong = (members: readonly Member[]) =>
    ownMembers(members, running.map(namedAgent)).filter(
      ({ name, status }) => resumed.includes(name) && status === "failed",
    );
  const members = await poll(() => membersSeenBy(seed), {
    until: (members) => failedAmong(members).length === 0,
    between: (members) => synchronize(seed, failedAmong(members), timeout),
    timeout,
  });
  return failedAmong(members).map(({ name }) => name);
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
  const seed = containerView(running[0]!);
  const absentAmong = (members: readonly Member[]) =>
    restarted.filter(
      (own) => !members.some(({ name, status }) => name === own.name && status === "alive"),
    );
  const members = await poll(
    async () => ownMembers(await membersSeenBy(seed), running.map(namedAgent)),
    {
      until: (members) => absentAmong(members).length === 0,
      between: async (members) => {
        const target = members.filter(({ name }) => name === seed.name);
        for (const member of absentAmong(members))
          await synchronize(containerView(member), target, timeout);
      },
      timeout: 4 * timeout,
    },
  ).finally(closeViews);
  return absentAmong(members).map(({ name }) => name);
}
