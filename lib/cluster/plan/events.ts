/** Plans the declared events of each group, with its canary. */
import { joinerId, serviceName } from "../../naming/names.ts";
import type { GroupConfig, GroupEvent } from "../../serf/config.ts";
import { eventsOf } from "../../settings/groupEvents.ts";
import { handlersOf } from "../../settings/groups.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { hashOf } from "../containers/description.ts";
import { planEdition } from "../editions/handlerFolder.ts";

export type GroupEvents = Pick<GroupConfig, "group" | "events">;

export interface EventSource {
  readonly settings: ClusterSettings;
  readonly names: { readonly prefix: string };
}

export function groupEventsOf(source: EventSource, groups: readonly string[]): GroupEvents[] {
  return [...new Set(groups)].map((group) => ({ group, events: declaredEventsOf(source, group) }));
}

/** The events of a group's configuration. */
export function declaredEventsOf(source: EventSource, group: string): GroupEvent[] {
  const member = canaryOf(source, group);
  return eventsOf(source.settings, group).map(({ canary, ...event }) => {
    const scripts = scriptsHashOf(source.settings, Object.keys(event.handlers));
    return {
      ...event,
      ...(scripts !== undefined && { scripts }),
      ...(member !== undefined && canary !== undefined && { canary: { member, payload: canary } }),
    };
  });
}

/** The first member of a group of joiners, unless it is the only one. In a Swarm service, that is the task in slot 1. */
function canaryOf({ settings, names: { prefix } }: EventSource, group: string): string | undefined {
  const { count = 1 } = settings.groups.find(({ name }) => name === group) ?? {};
  if (count < 2) return undefined;
  return settings.swarm === "services"
    ? `${serviceName(prefix, group)}.1`
    : `${prefix}-${joinerId(group, 1)}`;
}

/** Covers all of `handlerFolder` that these handlers may use, which is all but the scripts of the other handlers. */
function scriptsHashOf(settings: ClusterSettings, handlers: readonly string[]): string | undefined {
  const { scriptHashes } = planEdition(settings);
  if (scriptHashes === undefined) return undefined;
  const others = ["seed", ...settings.groups.map(({ name }) => name)]
    .flatMap((group) => handlersOf(settings, group).map(({ name }) => name))
    .filter((name) => !handlers.includes(name));
  return hashOf(Object.entries(scriptHashes).filter(([name]) => !others.includes(name)));
}

/** A sentence for each event with a canary, which says who runs which payload. */
export function describeCanaries(source: EventSource): string[] {
  const { events, groups } = source.settings;
  const declared = groups.flatMap(({ name }) => declaredEventsOf(source, name));
  return events.flatMap(({ name, payload, canary }) => {
    if (canary === undefined) return [];
    const members = declared.flatMap((event) =>
      event.name === name && event.canary?.payload === canary ? event.canary.member : [],
    );
    return members.length === 0
      ? `No member runs the canary ${canary} of the event ${name}, since no group with a handler for it has two members.`
      : `The event ${name} has the canary ${canary} on ${members.join(", ")}, and ${payload || "no payload"} on all other members.`;
  });
}
