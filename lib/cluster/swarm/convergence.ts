/** The gate of members that are services: an `up` ends when Swarm's tasks have formed a cluster. */
import type { Profile } from "../../serf/config.ts";
import type { Member } from "../../serf/members.ts";
import { placeOf } from "../../naming/names.ts";
import { EngineError } from "../../docker/api.ts";
import { quoted } from "../../host/printable.ts";
import { pollUntil, pause } from "../../host/run.ts";
import { formatTable } from "../../host/table.ts";
import {
  type Difference,
  hasFormed,
  joinMissing,
  viewStateOf,
  missingFrom,
  type ViewState,
} from "../membership/compare.ts";
import { healInterval, ask, membersSeenBy, type View } from "../membership/views.ts";
import { readSwarm, type Swarm, type SwarmPart, taskLog } from "../../docker/swarm.ts";
import {
  type SwarmComparison,
  compareSwarm,
  type DeclaredService,
  localViews,
  type ServiceFailure,
} from "./members.ts";

/** Milliseconds until an agent must answer. */
const viewTimeout = 10_000;

export interface SwarmTasksInput extends SwarmPart {
  readonly services: readonly DeclaredService[];
  /** Seconds. */
  readonly timeout: number;
}

export interface SwarmObservation extends SwarmComparison {
  readonly swarm: Swarm;
  readonly views: readonly ViewState[];
  /** Why the manager did not answer; undefined if it did. */
  readonly error: string | undefined;
}

/**
 * Looks once. A Swarm without a leader does not answer for some seconds.
 *
 * @param findViews finds the agents that are asked. Default: those on this engine.
 * @param deletesOthers whether Pulumi is about to delete all other services, whose members may still be there. Default: no.
 */
export async function observeSwarm(
  input: SwarmTasksInput,
  findViews = localViews,
  deletesOthers = false,
): Promise<SwarmObservation> {
  try {
    const [swarm, views] = await Promise.all([readSwarm(input), findViews(input.labels)]);
    const compared = compareSwarm(input.services, swarm);
    const { expected, paused, undeclared } = compared;
    const leaving = new Set(deletesOthers ? undeclared : []);
    const isKept = ({ name, fault }: Difference) => fault === "wrong tags" && paused.includes(name);
    const look = async (view: View): Promise<ViewState> => {
      const state = await viewStateOf(view, expected, viewTimeout);
      const members = state.members.filter(({ name }) => !leaving.has(name));
      const differences = state.differences.filter((one) => !leaving.has(one.name) && !isKept(one));
      return { ...state, members, differences };
    };
    return { ...compared, swarm, views: await Promise.all(views.map(look)), error: undefined };
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    const swarm = { services: [], tasks: [], nodes: [] };
    return { ...compareSwarm([], swarm), swarm, views: [], error: error.message };
  }
}

/** Whether every service runs what was declared, and the agents see exactly its members. */
function isDone(situation: SwarmObservation): boolean {
  return isSettled(situation) && situation.views.length > 0 && hasFormed(situation.views);
}

/** Whether every service runs what was declared. */
function isSettled({ pending, refused, error }: SwarmObservation): boolean {
  return error === undefined && pending.length + refused.length === 0;
}

/** Whether Swarm has set a service back, and is done with all others. */
function isRefused({ pending, refused }: SwarmObservation): boolean {
  return refused.length > 0 && pending.length === 0;
}

export interface SwarmFormationInput extends SwarmTasksInput {
  readonly profile: Profile;
  /** Not used: a change makes Pulumi wait again. */
  readonly incarnations: readonly string[];
  /** The same, for members that do not see each other although nothing has changed. */
  readonly generation: string;
}

/** The members, and the agent on this engine that sees them. */
export type SwarmFormationResult = Awaited<ReturnType<typeof waitForFormation>>;

/** Milliseconds between two checks. */
const pollInterval = 300;

/**
 * Milliseconds in which the tasks of services that were set back must see all others. Of these the new seed and the new
 * agents of the hosts may know only each other, and what the gate does not merge stays apart until the next `up`.
 */
const settingBack = 30_000;

/**
 * Waits until every service runs what was declared and the agents on this engine see exactly the members that Swarm's
 * tasks should be. Members that have failed, or whose place another task has taken, are then removed from the cluster's
 * member list: their names never come back. Those that left are listed by Serf for a day.
 *
 * @throws Error with what is missing and the reasons of Swarm when it sets a service back, and at the deadline.
 */
export async function waitForFormation(input: SwarmFormationInput) {
  const deadline = Date.now() + input.timeout * 1000;
  let heal = Date.now() + healInterval;
  let unusedNames: number | undefined;
  for (;;) {
    // Pulumi deletes what is no longer declared at the end.
    const last = await observeSwarm(input, localViews, true);
    if (isDone(last)) {
      const [state] = last.views as readonly [ViewState];
      await prune(state, last);
      const members = state.members.filter(({ status }) => status === "alive");
      return { view: state.view, members };
    }
    if (isRefused(last)) {
      unusedNames ??= Date.now() + settingBack;
      const isBlind = (view: ViewState) => view.error !== undefined || missingFrom(view).length > 0;
      const isWhole = last.views.length > 0 && !last.views.some(isBlind);
      if (isWhole || Date.now() > unusedNames) return await giveUp(input, last);
    }
    if (Date.now() > deadline) return await giveUp(input, last);
    if (Date.now() > heal) {
      heal = Date.now() + healInterval;
      await Promise.all(last.views.map((view) => joinMissing(view, last.expected)));
    }
    await pause(pollInterval);
  }
}

/** Waits until every service runs what was declared, whatever its agents see. Errors as of {@link waitForFormation}. */
export async function waitForTasks(input: SwarmTasksInput): Promise<SwarmObservation> {
  const isClear = (found: SwarmObservation) => isSettled(found) || isRefused(found);
  const last = await pollUntil(isClear, input.timeout * 1000, () =>
    observeSwarm(input, () => Promise.resolve([])),
  );
  return isSettled(last) ? last : await giveUp(input, last);
}

/** Milliseconds in which a cluster must be seen whole: on a busy host agents are late, and suspect each other. */
const patience = 10_000;

/** Whether the cluster is whole, now or shortly after. */
export async function isFormed(input: SwarmTasksInput): Promise<boolean> {
  return isDone(await pollUntil(isDone, patience, () => observeSwarm(input)));
}

/** Milliseconds in which members must have left, and be forgotten. */
const pruning = 15_000;

/** Waits for those that are leaving, and removes those that failed or whose place another has taken. */
async function prune({ view, members }: ViewState, { expected }: SwarmObservation): Promise<void> {
  const names = new Set(expected.map(({ name }) => name));
  const places = new Set(expected.map(placeOf));
  const isLeaving = ({ name, status }: Member) => status === "leaving" && !names.has(name);
  const isLost = (member: Member) =>
    (member.status === "failed" && !names.has(member.name)) ||
    (member.status === "left" && places.has(placeOf(member)));
  const deadline = Date.now() + pruning;
  const asked = new Set<string>();
  for (let seen = members; Date.now() < deadline;) {
    const lost = seen.filter(isLost);
    for (const { name } of lost) {
      if (asked.has(name)) continue;
      asked.add(name);
      void ask(view, (agent) => agent.forget(name)).catch(() => undefined);
    }
    if (lost.length === 0 && !seen.some(isLeaving)) return;
    await pause(pollInterval);
    seen = await membersSeenBy(view, viewTimeout).catch(() => seen);
  }
}

/** Says why a Swarm has not done what was declared. */
async function giveUp({ timeout }: SwarmTasksInput, last: SwarmObservation): Promise<never> {
  const logs = await logsOf([...last.refused, ...last.pending]);
  const { refused, pending, views, error } = last;
  if (refused.length > 0) {
    const rows = refused.map(({ service, fault }) => [service, fault]);
    const table = formatTable([["SERVICE", "REASON"], ...rows]);
    throw new Error(`Swarm has refused the change:\n${table}${logs}`);
  }
  const rows = [
    ...pending.map(({ service, fault }) => [service, "-", fault]),
    ...views.flatMap(({ view, differences, error: silence }) =>
      silence === undefined
        ? differences.map(({ name, fault }) => [name, view.name, fault])
        : [[view.name, "-", `no answer: ${silence.replace(/\n.*/s, "")}`]],
    ),
    ...(views.length === 0 ? [["-", "-", "this engine runs no agent of the stack"]] : []),
  ];
  throw new Error(
    `The cluster has not formed within ${timeout} s (setting convergenceTimeout):\n` +
      (error ?? formatTable([["SERVICE OR MEMBER", "SEEN BY", "FAULT"], ...rows])) +
      logs,
  );
}

/** The ends of failed tasks' logs, to be appended to an error. */
async function logsOf(faults: readonly ServiceFailure[]): Promise<string> {
  // If many fail, it is usually for the same reason.
  const failed = faults.filter(({ task }) => task !== undefined).slice(0, 2);
  const logs = failed.map(async ({ service, task }) => {
    const log = await taskLog(task!, 10);
    return log === "" ? "" : `\nThe log of a failed task of ${service} ends:\n${quoted(log)}`;
  });
  return (await Promise.all(logs)).join("");
}
