/** What a member that keeps its container takes from its group's rewritten configuration. */
import { isDeepStrictEqual } from "node:util";
import { configurationsIn } from "../cluster/configuration/configurationVariables.ts";
import { ownEvents } from "../cluster/events/declared.ts";
import type { Outputs } from "../naming/resourceTypes.ts";
import type { GroupEvent } from "../serf/config.ts";
import { changedEvents } from "./events.ts";
import { actionOf, inputsOf, type PreviewStep } from "./preview.ts";

/** A group's configuration in the state, and after the `up`. */
export interface Rewrite {
  readonly before: Outputs;
  readonly after: Outputs;
  /** Whether it has events already that a stopped rollout has not given to all members. */
  readonly isResumed: boolean;
}

interface Reload {
  /** The keys of the configuration that differ for the member. */
  readonly keys: readonly string[];
  readonly hasEditedTemplates: boolean;
  readonly runsEvents: boolean;
}

const eventsIn = (config: Outputs) => (config["events"] ?? []) as readonly GroupEvent[];
const revisionIn = (config: Outputs): unknown =>
  (config["templates"] as Outputs | undefined)?.["revision"];

/** By group. */
export function rewrittenGroups(steps: readonly PreviewStep[]): Map<string, Rewrite> {
  const unconfirmed = changedEvents(steps);
  const groups = steps.flatMap((step) => {
    if (actionOf(step) !== "update" && actionOf(step) !== "same") return [];
    const previous = groupConfigsIn(step.oldState?.inputs);
    return [...groupConfigsIn(inputsOf(step))].map(([group, after]) => {
      const before = (actionOf(step) === "update" && previous.get(group)) || after;
      const isResumed =
        isDeepStrictEqual(eventsIn(before), eventsIn(after)) &&
        eventsIn(after).some(({ name }) => unconfirmed.includes(name));
      return [group, { before, after, isResumed }] as const;
    });
  });
  return new Map(
    groups.filter(
      ([, { before, after, isResumed }]) => isResumed || differingKeys(before, after).length > 0,
    ),
  );
}

/** A member's events stay if only those of its group's canary change, and a canary's stay when it is promoted. */
export function reloadOf(name: string, rewrite: Rewrite | undefined): Reload {
  if (rewrite === undefined) return { keys: [], hasEditedTemplates: false, runsEvents: false };
  const { before, after, isResumed } = rewrite;
  const [previous, next] = [ownEvents(name, eventsIn(before)), ownEvents(name, eventsIn(after))];
  const runsEvents = isResumed || (next.length > 0 && !isDeepStrictEqual(previous, next));
  // Edited scripts are the doing of the key `edition`.
  const withoutScripts = (events: readonly GroupEvent[]) =>
    events.map((event) => ({ ...event, scripts: undefined }));
  const keys = differingKeys(
    { ...before, events: withoutScripts(previous) },
    { ...after, events: withoutScripts(next) },
  );
  return {
    keys: isResumed || (runsEvents && keys.length === 0) ? [...keys, "events"] : keys,
    hasEditedTemplates: revisionIn(after) !== undefined && revisionIn(after) !== revisionIn(before),
    runsEvents,
  };
}

export function differingKeys(before: Outputs, after: Outputs): string[] {
  return Object.keys({ ...before, ...after }).filter(
    (key) => JSON.stringify(before[key]) !== JSON.stringify(after[key]),
  );
}

/** The configurations that a command writes, by group; empty for any other resource. */
function groupConfigsIn(inputs: Outputs = {}): ReadonlyMap<string, Outputs> {
  const groupConfigs = configurationsIn(inputs["environment"])?.groupConfigs ?? [];
  // These take no reload.
  const unread = {
    count: undefined,
    declared: undefined,
    scriptHashes: undefined,
  };
  return new Map(groupConfigs.map((config) => [config.group, { ...config, ...unread }]));
}
