import type { Engine } from "../../docker/engine.ts";
import { type FoundContainer, runningAgentContainers } from "../../docker/found.ts";
import { gossipEndpoint } from "../../serf/config.ts";
import { openInContainer } from "../../serf/open.ts";
import { removeContainers } from "../containers/lifecycle.ts";
import {
  memberNameOf,
  namedAgent,
  otherMembers,
  ownMembers,
  suffixesOf,
} from "../membership/own.ts";

/** How many of the remaining members are told directly. They tell the rest in their periodic state syncs. */
const maxInformed = 10;

/** Milliseconds. A member on a machine that is down must not hold up the destroy. */
const timeout = 5000;

/**
 * Removes all members of a stack. If others share its cluster, they must see them as left, not as failed. When many agents
 * leave at once, their messages may reach only each other, so one stays until it has passed them on.
 */
export async function removeMembers(
  engine: Engine,
  containers: readonly FoundContainer[],
): Promise<void> {
  const isShared = suffixesOf(containers.map(namedAgent)).length > 0;
  const [last] = isShared ? runningAgentContainers(containers) : [];
  await removeContainers(
    engine,
    containers.filter((container) => container !== last),
  );
  if (last === undefined) return;
  // The destroy goes on without an agent that does not answer.
  await announceLeaves(engine, last.name, containers).catch(() => undefined);
  await removeContainers(engine, [last]);
}

async function announceLeaves(
  engine: Engine,
  last: string,
  containers: readonly FoundContainer[],
): Promise<void> {
  const agents = containers.map(namedAgent);
  const rpc = await openInContainer(engine, last, { timeout });
  try {
    const members = await rpc.members();
    const others = otherMembers(members, agents).filter(({ status }) => status === "alive");
    if (others.length === 0) return;
    const isRemoved = (name: string) =>
      name !== last && agents.some((agent) => agent.name === name);
    for (const member of ownMembers(members, agents)) {
      if (member.status !== "failed" && !(member.status === "alive" && isRemoved(member.name)))
        continue;
      // Serf reports an error if the broadcast is slow, but still sends it.
      await rpc.forceLeave(memberNameOf(member)).catch(() => undefined);
    }
    await rpc.join(others.slice(0, maxInformed).map(gossipEndpoint), timeout);
  } finally {
    await rpc.close();
  }
}
