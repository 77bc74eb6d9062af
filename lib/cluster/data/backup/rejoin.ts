/**
 * A workload is paused together with its agent, which the other members then mark as failed. By itself Serf takes up to
 * a minute to notice that it is back.
 */
import type { Engines } from "../../../docker/engine.ts";
import { runningAgentContainers } from "../../../docker/found.ts";
import { poll } from "../../../host/poll.ts";
import { onOneLine, printNote } from "../../../host/printable.ts";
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
