/** Decides which of the events in the setting `events` an `up` sends, for that `up` and for its review. */
import { isDeepStrictEqual } from "node:util";
import { parseJson } from "../../system/json.ts";
import { commandType, memberEventsType } from "../../naming/resourceTypes.ts";
import type { DeclaredEvent } from "../../settings/events.ts";
import { handlersOf } from "../../settings/groups.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { hashOf } from "../containers/description.ts";
import type { RecordedState } from "../state/recorded.ts";

/** What an `up` makes true: these members have run these handlers with these payloads. */
export interface EventsRecord {
  /** Increases after a failed attempt, which may have left any member with any payload. */
  readonly generation: number;
  /** A hash that changes when a member is added, replaced or removed, or gets other tags. */
  readonly members: string;
  readonly events: readonly RecordedEvent[];
}

interface RecordedEvent {
  readonly name: string;
  /** A hash of all events with this name, so that the last of them stays the last. */
  readonly payloads: string;
  /** Each as `GROUP/HANDLER`. */
  readonly handlers: readonly string[];
}

export interface PlannedEvent extends DeclaredEvent {
  /** The names of the handlers that run for it, by group. Groups without one are left out. */
  readonly handlers: Readonly<Record<string, readonly string[]>>;
  /** Seconds to wait for their results. */
  readonly timeout: number;
}

/** @param groups those whose members can run handlers. */
export function planEvents(settings: ClusterSettings, groups: readonly string[]): PlannedEvent[] {
  return settings.events.map((event) => {
    const filters = ["*", "user", `user:${event.name}`];
    const matching = (group: string) =>
      handlersOf(settings, group).filter(({ events }) => events.some((on) => filters.includes(on)));
    const handling = [...new Set(groups)].filter((group) => matching(group).length > 0);
    const runTimes = handling.map((group) =>
      matching(group).reduce((sum, { timeout }) => sum + timeout, 0),
    );
    const names = handling.map(
      (group) => [group, matching(group).map(({ name }) => name)] as const,
    );
    // The event may wait behind the handlers of other events, such as those of the joins.
    const timeout = settings.convergenceTimeout + Math.max(0, ...runTimes);
    return { ...event, handlers: Object.fromEntries(names), timeout };
  });
}

export function recordedEvents(events: readonly PlannedEvent[]): RecordedEvent[] {
  return [...Map.groupBy(events, ({ name }) => name)].map(([name, named]) => ({
    name,
    payloads: hashOf(named.map(({ payload }) => payload)),
    handlers: Object.entries(named[0]!.handlers).flatMap(([group, handlers]) =>
      handlers.map((handler) => `${group}/${handler}`),
    ),
  }));
}

/**
 * The record of the last `up` that has sent its events, and the generation of the next one. Pulumi forgets a failed
 * command, and would see no change when its settings are reverted. The component's outputs still have that attempt.
 */
export function readEventsState({ resources }: Pick<RecordedState, "resources">) {
  const attempted = resources.find(({ type }) => type === memberEventsType)?.outputs["attempted"];
  const { stdout } =
    resources.find(({ urn }) => urn.includes(`${memberEventsType}$${commandType}::`))?.outputs ??
    {};
  const sent = (typeof stdout === "string" ? parseJson(stdout) : {}) as Partial<EventsRecord>;
  const hasFailed = attempted !== undefined && !isDeepStrictEqual(attempted, sent);
  return { sent, generation: (sent.generation ?? 1) + Number(hasFailed) };
}

/** Why the events with this name are sent, as the end of a sentence; undefined if they are not. */
export function reasonToSend(
  name: string,
  sent: Partial<EventsRecord>,
  wanted: EventsRecord,
): string | undefined {
  const [before, after] = [sent, wanted].map(({ events }) =>
    events?.find((event) => event.name === name),
  );
  if (before && before.payloads !== after!.payloads) return "its payload changes";
  if (wanted.generation > (sent.generation ?? 1)) return "the last attempt has failed";
  if (before === undefined) return "no `up` has confirmed it yet";
  if (sent.members !== wanted.members) return "the members change";
  const isAdded = (handler: string) => !before.handlers.includes(handler);
  return after!.handlers.some(isAdded) ? "members get a handler for it" : undefined;
}
