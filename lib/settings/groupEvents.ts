/** Which groups run which of the declared events. */
import type { GroupEvent } from "../serf/config.ts";
import { handlersOf } from "./groups.ts";
import type { ClusterSettings } from "./types.ts";
import { quote } from "./values/reader.ts";
import type { DeclaredEvent } from "./events.ts";

export type EventSettings = Pick<ClusterSettings, "events" | "groups" | "handlers" | "agent">;

type HandledEvent = Pick<DeclaredEvent, "name" | "payload" | "canary"> &
  Pick<GroupEvent, "handlers">;

/** The declared events for which a group of joiners, `seed` or `host` has a handler. */
export function eventsOf(settings: EventSettings, group: string): HandledEvent[] {
  return settings.events.flatMap(({ name, payload, canary }) => {
    const handlers = handlersOf(settings, group)
      .filter(({ events }) => events.some((on) => ["*", "user", `user:${name}`].includes(on)))
      .map((handler) => [handler.name, handler.timeout] as const);
    if (handlers.length === 0) return [];
    return {
      name,
      payload,
      ...(canary !== undefined && { canary }),
      handlers: Object.fromEntries(handlers),
    };
  });
}

/** Seconds that a member's handlers may take for all of these events. */
export function runTimeOf(events: readonly Pick<GroupEvent, "handlers">[] = []): number {
  return events.flatMap(({ handlers }) => Object.values(handlers)).reduce((a, b) => a + b, 0);
}

/** Guests and, with `advertise`, the members of other stacks may have handlers for any event. */
export function unhandledEventErrors(settings: ClusterSettings): string[] {
  const { events, groups, advertise, guests } = settings;
  if (advertise !== undefined || guests.length > 0) return [];
  const all = ["seed", ...groups.map(({ name }) => name)];
  const handled = all.flatMap((group) => eventsOf(settings, group)).map(({ name }) => name);
  const known = all
    .flatMap((group) => handlersOf(settings, group).flatMap((handler) => handler.events))
    .flatMap((on) => /^user:(.+)/.exec(on)?.[1] ?? []);
  const choice = known.length > 0 ? `name one of ${[...new Set(known)].join(", ")}` : "remove it";
  return [...new Set(events.map(({ name }) => name)).difference(new Set(handled))].map(
    (name) =>
      `events has ${quote(name)}, but no member has a handler for it; ${choice}, or add a handler for user:${name}`,
  );
}
