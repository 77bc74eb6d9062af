/** Which events are declared for which member. */
import type { GroupConfig } from "../../serf/config.ts";
import { type EventSettings, eventsOf } from "../../settings/groupEvents.ts";
import type { Addressee } from "../results/relay.ts";

export type GroupEvents = Pick<GroupConfig, "group" | "events">;

export function groupEventsOf(settings: EventSettings, groups: readonly string[]): GroupEvents[] {
  return [...new Set(groups)].map((group) => ({ group, events: eventsOf(settings, group) }));
}

/**
 * Adds the events, with their payloads, that are declared for this member. Nothing else decides that.
 *
 * @param groups if the member's is not among them, its file stands for the settings.
 */
export function withEvents<Member extends { readonly name: string; readonly group: string }>(
  member: Member,
  groups: readonly GroupEvents[],
): Member & Pick<Addressee, "events"> {
  const own = groups.find(({ group }) => group === member.group);
  return { ...member, events: own && (own.events ?? []) };
}
