import type { Engine } from "../../docker/engine.ts";
import { type FoundContainer, runningAgentContainers } from "../../docker/found.ts";
import { gossipEndpoint, type StopMode } from "../../serf/config.ts";
import { openInContainer } from "../../serf/open.ts";
import { removeContainers } from "../containers/lifecycle.ts";
import { type HostAgentIdentity, stopHostAgent } from "../hostAgent/hostAgent.ts";
import {
  memberNameOf,
  type NamedAgent,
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
  host: HostAgentIdentity | undefined,
  mode: StopMode,
): Promise<void> {
  const agents = containers.map(namedAgent);
  const [suffix] = suffixesOf(agents);
  const [last] = suffix !== undefined && mode === "leave" ? runningAgentContainers(containers) : [];
  const others = containers.filter((container) => container !== last);
  await Promise.all([
    removeContainers(engine, others, mode),
    host && stopHostAgent(engine, host, mode),
  ]);
  if (last === undefined) return;
  const hosts = host ? [{ name: host.name, memberName: `${host.name}${suffix!}` }] : [];
  // The destroy goes on without an agent that does not answer.
  await announceLeaves(engine, last.name, [...hosts, ...agents]).catch(() => undefined);
  await removeContainers(engine, [last]);
}

async function announceLeaves(
  engine: Engine,
  last: string,
  agents: readonly NamedAgent[],
): Promise<void> {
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
