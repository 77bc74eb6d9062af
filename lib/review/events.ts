/** Which declared events a preview rolls out. */
import { isDeepStrictEqual } from "node:util";
import { configurationsIn } from "../cluster/configuration/configurationVariables.ts";
import { memberEventsType, type Outputs } from "../naming/resourceTypes.ts";
import type { GroupEvent } from "../serf/config.ts";
import { actionOf, inputsOf, type PreviewStep, typeOf } from "./preview.ts";

type NamedPayload = Omit<GroupEvent, "handlers">;

/** The names of the declared events that are new, or have other payloads, since the last `up` that has succeeded. */
export function changedEvents(steps: readonly PreviewStep[]): string[] {
  const step = steps.find((step) => typeOf(step) === memberEventsType && actionOf(step) !== "same");
  // A canary concerns only the groups that have it in their configuration.
  const eventsIn = (inputs: Outputs = {}) =>
    ((inputs["events"] ?? []) as NamedPayload[]).map(({ name, payload }) => ({ name, payload }));
  return differingNames(eventsIn(step?.oldState?.inputs), eventsIn(step?.newState?.inputs));
}

/** As {@link changedEvents}, and those with another canary or edited scripts, or that a failed `up` has given another payload. */
export function rollingEvents(steps: readonly PreviewStep[]): string[] {
  const reverted = steps
    .filter((step) => actionOf(step) === "update")
    .flatMap((step) => {
      const before = groupEventsIn(step.oldState?.inputs);
      return [...groupEventsIn(inputsOf(step))].flatMap(([group, events]) =>
        differingNames(before.get(group) ?? events, events),
      );
    });
  return [...new Set([...changedEvents(steps), ...reverted])];
}

/**
 * An event's payload before and after the `up`; undefined if it is new, or keeps its payload. The groups' configurations
 * come first, since they have that of an `up` which has failed.
 */
export function payloadChange(steps: readonly PreviewStep[], name: string): string[] | undefined {
  const updated = steps.filter((step) => actionOf(step) === "update");
  const ofGroups = (inputs?: Outputs) => [...groupEventsIn(inputs).values()].flat();
  const declared = (inputs?: Outputs) => (inputs?.["events"] ?? []) as NamedPayload[];
  const sources = [
    ...updated.map((step) => [step.oldState?.inputs, inputsOf(step)].map(ofGroups)),
    ...updated
      .filter((step) => typeOf(step) === memberEventsType)
      .map((step) => [step.oldState?.inputs, inputsOf(step)].map(declared)),
  ];
  return sources
    .map((sides) =>
      sides.flatMap((events) => events.findLast((event) => event.name === name)?.payload ?? []),
    )
    .find(([before, after]) => after !== undefined && before !== after);
}

/** The events that a command writes into the groups' configurations, by group. A group without any is left out. */
function groupEventsIn(inputs: Outputs = {}): ReadonlyMap<string, readonly NamedPayload[]> {
  const groupConfigs = configurationsIn(inputs["environment"])?.groupConfigs ?? [];
  return new Map(groupConfigs.flatMap(({ group, events }) => (events ? [[group, events]] : [])));
}

function differingNames(before: readonly NamedPayload[], after: readonly NamedPayload[]): string[] {
  const payloads = (events: readonly NamedPayload[], wanted: string) =>
    events
      .filter(({ name }) => name === wanted)
      .map(({ payload, canary, scripts }) => [payload, canary, scripts]);
  const names = [...new Set(after.map(({ name }) => name))];
  return names.filter((name) => !isDeepStrictEqual(payloads(before, name), payloads(after, name)));
}
