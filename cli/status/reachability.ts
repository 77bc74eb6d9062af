/** Reachability and round-trip times between members. */
import { memberNameOf, type OwnMember, ownMembers } from "../../lib/cluster/membership/own.ts";
import { withAgent, membersSeenBy, type View } from "../../lib/cluster/membership/views.ts";
import { roundTrip } from "../../lib/serf/messages.ts";

/**
 * By member name, then by queried agent: the round-trip time in milliseconds, or the member's status if the agent does
 * not see it alive, or `unknown` if the agent does not answer in time.
 */
export type Reachability = ReadonlyMap<string, Readonly<Record<string, number | string>>>;

/** The maximum number of agents that are queried. */
const maxQueriedAgents = 10;

/** Milliseconds to wait for an agent. An unresponsive agent is reported as drift. */
const answerTimeout = 1000;

/** @param members as the first agent that answered sees them. */
export async function measureReachability(
  members: readonly OwnMember[],
  views: readonly View[],
): Promise<Reachability> {
  const answers = await Promise.all(
    views.slice(0, maxQueriedAgents).map(async (view) => {
      const found = await membersSeenBy(view, answerTimeout).catch(() => []);
      return {
        view,
        seen: new Map(ownMembers(found, members).map(({ name, status }) => [name, status])),
      };
    }),
  );
  const firstResponder = answers.find(({ seen }) => seen.size > 0);
  const coordinateOf = (name: string) =>
    firstResponder &&
    withAgent(firstResponder.view, (agent) => agent.coordinate(name)).catch(() => undefined);
  const coordinates = new Map(
    await Promise.all(
      members.map(
        async (member) => [member.name, await coordinateOf(memberNameOf(member))] as const,
      ),
    ),
  );
  return new Map(
    members.map(({ name }) => {
      const others = answers.filter(({ view }) => view.name !== name);
      const entries = others.map(({ view, seen }) => {
        const [from, to] = [coordinates.get(view.name), coordinates.get(name)];
        const status = seen.get(name) ?? (seen.size > 0 ? "missing" : "unknown");
        const isMeasured = status === "alive" && from !== undefined && to !== undefined;
        return [view.name, isMeasured ? Number(roundTrip(from, to).toFixed(2)) : status] as const;
      });
      return [name, Object.fromEntries(entries)];
    }),
  );
}
