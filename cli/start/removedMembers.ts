import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { listOnEach } from "../../lib/docker/engine.ts";
import { listContainers } from "../../lib/docker/inventory.ts";
import { labelsOf } from "../../lib/naming/labels.ts";
import { namesOf, project } from "../../lib/naming/names.ts";
import type { Member } from "../../lib/serf/members.ts";
import type { SerfRpc } from "../../lib/serf/rpc.ts";
import type { Stack } from "../stack/state.ts";

/**
 * Announces the leave of each member that an `up` removed and that the agent did not see leave.
 *
 * An agent has 3 s to gossip its leave. If dozens leave at once, the message may reach only other leaving agents, and
 * the cluster then lists the member as failed. No resource can correct that in the same `up`, because Pulumi deletes
 * containers last.
 *
 * @param previous the stack as it was before the `up`.
 */
export async function announceMissedLeaves(previous: Stack, rpc: SerfRpc): Promise<void> {
  const { stack, engines, resources } = previous;
  const { memberNames: recorded } = readRecordedState(resources);
  if (recorded.size === 0) return;
  const containers = await listOnEach(engines, (engine) =>
    listContainers(engine, labelsOf(project, stack)),
  );
  // The host agent may now run as a process, under the name of its former container.
  const remaining = new Set([namesOf(project, stack).host, ...containers.map(({ name }) => name)]);
  const removed = [...recorded]
    .filter(([name]) => !remaining.has(name))
    .map(([, memberName]) => memberName);
  const isMissed = ({ name, status }: Member) =>
    removed.includes(name) && (status === "alive" || status === "failed");
  for (const { name } of (await rpc.members()).filter(isMissed)) {
    // Serf reports an error if the broadcast is slow, but still sends it.
    await rpc.forceLeave(name).catch(() => undefined);
  }
}
