/** Which of its group's events and payloads a member runs. */
import type { GroupEvent } from "../../serf/config.ts";
import type { GroupEvents } from "../plan/events.ts";
import type { Addressee } from "../results/relay.ts";

/** A member's name in Serf may go on after a dot: with the suffix of `advertise`, or with the ID of a Swarm's task. */
export function isCanaryOf(name: string, { canary }: Pick<GroupEvent, "canary">): boolean {
  return canary !== undefined && `${name}.`.startsWith(`${canary.member}.`);
}

/** A group's events as one of its members runs them; see `ReadEvents` in docker/member/internal/group/files.go. */
export function ownEvents(name: string, events: readonly GroupEvent[] = []): GroupEvent[] {
  return events.map(({ canary, ...event }) =>
    canary && isCanaryOf(name, { canary }) ? { ...event, payload: canary.payload } : event,
  );
}

/**
 * Adds the events, with their payloads, that are declared for this member.
 *
 * @param groups if the member's is not among them, its file stands for the settings.
 */
export function withEvents<Member extends { readonly name: string; readonly group: string }>(
  member: Member,
  groups: readonly GroupEvents[],
): Member & Pick<Addressee, "events"> {
  const own = groups.find(({ group }) => group === member.group);
  return { ...member, events: own && ownEvents(member.name, own.events) };
}
