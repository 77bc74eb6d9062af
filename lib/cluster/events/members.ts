/** Where the members are asked about the declared events, and which of those are theirs. */
import { engineNamed } from "../../docker/engine.ts";
import type { GroupConfig } from "../../serf/config.ts";
import { type EventSettings, eventsOf } from "../../settings/groupEvents.ts";
import { hostNetwork } from "../containers/description.ts";
import type { DesiredStack } from "../desiredStack.ts";
import type { PlannedMember } from "../plan/agents.ts";
import { addressOf, type ContainerMember } from "../results/addressees.ts";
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

/** Those of the members that are containers. */
export function plannedMembers(
  { agents, engines }: Pick<DesiredStack, "agents" | "engines">,
  members: readonly PlannedMember[],
): (ContainerMember & { readonly group: string })[] {
  return members
    .filter(({ group }) => group !== "host" || !agents.isHostProcess)
    .map(({ name, group, engine, container: { advertised, network, address } }) => ({
      name: advertised?.memberName ?? name,
      group,
      address: addressOf(network === hostNetwork, address),
      container: { name, engine: engineNamed(engines, engine) },
    }));
}
