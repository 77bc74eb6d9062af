/**
 * Compares what running members report with what is declared for them. The observation before planning, the last step of an
 * `up`, `status` and `drift` all use this rule.
 */
import { isDeepStrictEqual } from "node:util";
import { type FoundContainer, runningAgentContainers } from "../../docker/found.ts";
import { groupLabel } from "../../naming/labels.ts";
import { onOneLine } from "../../output/printable.ts";
import { type GroupSettings, rpcPort } from "../../serf/config.ts";
import { summarizeNames } from "../../output/names.ts";
import type { Member } from "../../serf/members.ts";
import { roleTag } from "../../serf/tags.ts";
import { isCopyOf } from "../editions/volume.ts";
import { ownEvents, withEvents } from "../events/declared.ts";
import { describeState, type EventMember, EventStates, hasSucceeded } from "../events/states.ts";
import type { View } from "../membership/views.ts";
import { foundMember, hubOf } from "../results/addressees.ts";
import type { Answer, Loaded } from "../results/relay.ts";

/** What a running member takes from its group's configuration. */
export type DeclaredGroup = Pick<GroupSettings, "group" | DifferingKey>;

type DifferingKey = "tags" | "eventHandlers" | "agent" | "edition" | "templates" | "events";

export interface MemberDifference {
  /** The name of its container. */
  readonly member: string;
  readonly group: string;
  /** The key of the group's configuration. Undefined if the member has not answered, or if its container differs. */
  readonly key: DifferingKey | undefined;
  /** The name of the event that is to run. Default: the difference is another. */
  readonly event?: string;
  /** A sentence about the member, without its period. */
  readonly reason: string;
}

export interface MemberReport {
  /** The name of its container. */
  readonly member: string;
  readonly differences: readonly MemberDifference[];
  /** The beginning of the payload that it runs, by the name of the event. */
  readonly payloads: Readonly<Record<string, string>>;
}

export function differencesIn(reports: readonly MemberReport[]): MemberDifference[] {
  return reports.flatMap(({ differences }) => differences);
}

export async function findDifferences(
  containers: readonly FoundContainer[],
  groups: readonly DeclaredGroup[],
): Promise<MemberDifference[]> {
  return differencesIn(await askContainers(containers, groups));
}

type AskedMember = EventMember & { readonly group: string };

/** Asks those of the containers that are running members of these groups. */
export async function askContainers(
  containers: readonly FoundContainer[],
  groups: readonly DeclaredGroup[],
): Promise<MemberReport[]> {
  const byGroup = Map.groupBy(
    runningAgentContainers(containers),
    ({ labels }) => labels[groupLabel],
  );
  // The seed comes first, so that no workload's container has to ask the others.
  const members = groups.flatMap(({ group }) =>
    (byGroup.get(group) ?? []).map((container) => ({ ...foundMember(container), group })),
  );
  return members.length === 0 ? [] : await askThrough(hubOf(members), members, groups);
}

/**
 * The same for the tasks of Swarm services. Their files never change, so only their events can differ from those.
 *
 * @param view an agent on this Docker engine.
 */
export async function askTasks(
  view: View | undefined,
  members: readonly Member[],
  services: readonly { readonly group: string; readonly hasEvents?: boolean }[],
): Promise<MemberReport[]> {
  const handling = members.flatMap(({ name, address, status, tags }) => {
    const service = services.find(({ group, hasEvents }) => hasEvents && group === tags[roleTag]);
    if (service === undefined || status !== "alive") return [];
    return { name, address: `${address}:${rpcPort}`, group: service.group };
  });
  return view?.kind === "container" ? await askThrough(view, handling, []) : [];
}

/** @param hub a container from which all of the members can be reached. */
async function askThrough(
  hub: NonNullable<EventMember["container"]>,
  members: readonly AskedMember[],
  groups: readonly DeclaredGroup[],
): Promise<MemberReport[]> {
  const states = new EventStates(hub);
  const asked = members.map((member) => withEvents(member, groups));
  const answers = await states.ask(asked).finally(() => states.close());
  return members.map(({ name, container, group }, index) => {
    const declared = groups.find((other) => other.group === group);
    const member = container?.name ?? name;
    const answer = answers[index];
    const differences = compare(answer, declared).map((found) => ({ member, group, ...found }));
    return { member, differences, payloads: answer?.Declared?.Payloads ?? {} };
  });
}

type Found = Pick<MemberDifference, "key" | "event" | "reason">;

function compare(answer: Answer | undefined, declared: DeclaredGroup | undefined): Found[] {
  if (answer === undefined) {
    const hasEvents = declared === undefined || declared.events !== undefined;
    const reason = hasEvents ? describeState(undefined) : "it does not say what it runs";
    return [{ key: undefined, reason }];
  }
  const { Declared: state, Loaded: loaded } = answer;
  const found = loaded && declared ? compareLoaded(loaded, declared) : [];
  if (!state || hasSucceeded(state)) return found;
  const event = state.Outdated || state.Due;
  return [...found, { key: "events", event, reason: describeState(state) }];
}

export function compareLoaded(loaded: Loaded, declared: DeclaredGroup): Found[] {
  const { tags, eventHandlers = [], agent = {}, edition, templates } = declared;
  const hasEdition = edition ? isCopyOf(edition, loaded.Edition) : loaded.Edition === "";
  // A workload that waits for its start reads its templates later.
  const hasTemplates = [null, templates?.revision ?? ""].includes(loaded.Templates);
  const checks: [DifferingKey, isAsDeclared: boolean, found: string][] = [
    ["tags", isDeepStrictEqual(loaded.Tags ?? {}, tags), "other tags"],
    [
      "eventHandlers",
      isDeepStrictEqual(loaded.EventHandlers ?? [], eventHandlers),
      "other handlers",
    ],
    ["agent", loaded.LogLevel === (agent["log_level"] ?? ""), "another log level"],
    ["edition", hasEdition, "other files of handlerFolder"],
    ["templates", hasTemplates, "other templates"],
  ];
  return checks
    .filter(([, isAsDeclared]) => !isAsDeclared)
    .map(([key, , found]) => ({ key, reason: `it has ${found} than the last \`up\` declared` }));
}

/**
 * The differences that no changed setting accounts for. Pulumi sees no diff for those.
 *
 * @param recorded the groups as the state has them.
 */
export function withoutDiff(
  differences: readonly MemberDifference[],
  declared: readonly DeclaredGroup[],
  recorded: readonly DeclaredGroup[] = [],
): MemberDifference[] {
  return differences.filter(({ member, group, key }) => {
    const valueIn = (groups: readonly DeclaredGroup[]) => {
      const config = groups.find((other) => other.group === group);
      return JSON.stringify(key === "events" ? ownEvents(member, config?.events) : config?.[key!]);
    };
    return key !== undefined && valueIn(declared) === valueIn(recorded);
  });
}

/** Whether only a reload is due. Templates and events take a permit. */
export function isReloadable({ key }: MemberDifference): boolean {
  return key !== undefined && key !== "templates" && key !== "events";
}

/** Each reason, with a summary of the members to which it applies. */
export function membersByReason(differences: readonly MemberDifference[]): Map<string, string> {
  const namesIn = (alike: readonly MemberDifference[]) =>
    onOneLine(summarizeNames(alike.map(({ member }) => member)));
  const byReason = Map.groupBy(differences, ({ reason }) => reason);
  return new Map([...byReason].map(([reason, alike]) => [reason, namesIn(alike)]));
}

export function describeDifferences(differences: readonly MemberDifference[]): string[] {
  return [...membersByReason(differences)].map(([reason, members]) => `${members}: ${reason}.`);
}
