import type { Engine } from "../../docker/engine.ts";
import { type FoundContainer, runningAgentContainers } from "../../docker/found.ts";
import { poll } from "../../system/poll.ts";
import type { Member } from "../../serf/members.ts";
import { openInContainer } from "../../serf/open.ts";
import { gossipEndpoint } from "../../serf/start.ts";
import type { StopMode } from "../../serf/stop.ts";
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

/** Milliseconds in which an agent notices that a member is gone whose last messages were lost. */
const detectionTime = 30_000;

interface Removal {
  readonly host: HostAgentIdentity | undefined;
  readonly mode: StopMode;
  /** The members that go after the rest, because an agent that is leaving itself may not run its handlers any more. */
  readonly witnesses: readonly FoundContainer[];
}

/**
 * Removes all members of a stack. If others share its cluster, they must see them as left, not as failed. When many agents
 * leave at once, their messages may reach only each other, so one stays until it has passed them on, and each witness until
 * it has them.
 */
export async function removeMembers(
  engine: Engine,
  containers: readonly FoundContainer[],
  { host, mode, witnesses }: Removal,
): Promise<void> {
  const agents = containers.map(namedAgent);
  const [suffix] = suffixesOf(agents);
  const [last] = suffix !== undefined && mode === "leave" ? runningAgentContainers(containers) : [];
  const others = containers.filter((container) => container !== last);
  const first = others.filter((container) => !witnesses.includes(container));
  const second = others.filter((container) => witnesses.includes(container));
  await Promise.all([
    removeContainers(engine, first, mode),
    host && stopHostAgent(engine, host, mode),
  ]);
  const hosts = host ? [{ name: host.name, memberName: `${host.name}${suffix ?? ""}` }] : [];
  const inform = (member: FoundContainer, staying: readonly FoundContainer[]): Promise<void> =>
    announceLeaves(engine, member.name, {
      agents: [...hosts, ...agents],
      staying: staying.map(({ name }) => name),
      isWitness: witnesses.includes(member),
      // The destroy goes on without an agent that does not answer.
    }).catch(() => undefined);
  await Promise.all(second.map((witness) => inform(witness, last ? [...second, last] : second)));
  await removeContainers(engine, second, mode);
  if (last === undefined) return;
  await inform(last, [last]);
  await removeContainers(engine, [last]);
}

interface Announcement {
  /** All agents of the stack. */
  readonly agents: readonly NamedAgent[];
  /** The names of those that have not been removed. */
  readonly staying: readonly string[];
  /** Whether the member's own handlers wait for the leaves. */
  readonly isWitness: boolean;
}

/** A state sync, unlike gossip, is reliable, but says that a member has left only once the sender lists it as `left`. */
async function announceLeaves(
  engine: Engine,
  container: string,
  { agents, staying, isWitness }: Announcement,
): Promise<void> {
  const isRemoved = (name: string) =>
    !staying.includes(name) && agents.some((agent) => agent.name === name);
  const notLeft = (members: readonly Member[]) =>
    ownMembers(members, agents).filter(
      ({ name, status }) => status === "failed" || (status !== "left" && isRemoved(name)),
    );
  const remaining = (members: readonly Member[]) =>
    otherMembers(members, agents).filter(({ status }) => status === "alive");
  const rpc = await openInContainer(engine, container, { timeout });
  try {
    const members = await poll(() => rpc.members(), {
      until: (members) =>
        notLeft(members).length === 0 || (!isWitness && remaining(members).length === 0),
      timeout: detectionTime,
      between: async (members) => {
        for (const member of notLeft(members).filter(({ status }) => status !== "leaving")) {
          // Serf reports an error if the broadcast is slow, but still sends it.
          await rpc.forceLeave(memberNameOf(member)).catch(() => undefined);
        }
      },
    });
    const informed = remaining(members).slice(0, maxInformed);
    if (informed.length > 0) await rpc.join(informed.map(gossipEndpoint), true, timeout);
  } finally {
    await rpc.close();
  }
}
