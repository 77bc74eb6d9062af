/** The convergence check for Swarm services: an `up` finishes when the tasks have formed a cluster. */
import type { Engine } from "../../docker/engine.ts";
import type { Stored } from "../../docker/storedEngines.ts";
import { atMostEvery, poll } from "../../system/poll.ts";
import type { Member } from "../../serf/members.ts";
import type { Profile } from "../../serf/start.ts";
import { stableTaskName } from "../../naming/names.ts";
import { EngineError } from "../../docker/api.ts";
import { quoted } from "../../output/printable.ts";
import { pause } from "../../system/run.ts";
import { formatTable } from "../../output/table.ts";
import {
  type Difference,
  hasFormed,
  joinMissing,
  viewStateOf,
  missingFrom,
  reasonsIn,
  type ViewState,
} from "../membership/compare.ts";
import {
  withAgent,
  membersSeenBy,
  repairInterval,
  storedView,
  type View,
} from "../membership/views.ts";
import { endingOf, searchedLines, taskLog } from "../../docker/logs.ts";
import { readSwarm, type Swarm, type SwarmPart } from "../../docker/swarm.ts";
import {
  type SwarmComparison,
  compareSwarm,
  type DeclaredService,
  localViews,
  type ServiceFailure,
} from "./members.ts";
import { pollAloud, type Reasons } from "../../output/waits.ts";

/** Milliseconds until an agent must answer. */
export const viewTimeout = 10_000;

export interface SwarmTasksInput extends SwarmPart {
  readonly services: readonly DeclaredService[];
  /** Seconds. */
  readonly timeout: number;
  /** The values to mask in the logs of the tasks. Default: none. */
  readonly secrets?: readonly string[];
}

export interface SwarmObservation extends SwarmComparison {
  readonly swarm: Swarm;
  readonly views: readonly ViewState[];
  /** Why the manager did not answer; undefined if it did. */
  readonly error: string | undefined;
}

/**
 * Inspects the Swarm once. A Swarm without a leader does not respond for a few seconds.
 *
 * @param findViews finds the agents to query. Default: the agents on this Docker engine.
 * @param deletesOthers whether Pulumi is about to delete all other services, whose members may remain. Default: false.
 */
export async function observeSwarm(
  engine: Engine,
  input: SwarmTasksInput,
  findViews = localViews,
  deletesOthers = false,
): Promise<SwarmObservation> {
  try {
    const [swarm, views] = await Promise.all([
      readSwarm(engine, input),
      findViews(engine, input.labels),
    ]);
    const compared = compareSwarm(input.services, swarm);
    const { expected, paused, undeclared } = compared;
    const leaving = new Set(deletesOthers ? undeclared : []);
    const isStaleTagOnPausedNode = ({ name, problem }: Difference) =>
      problem === "wrong tags" && paused.includes(name);
    const readViewState = async (view: View): Promise<ViewState> => {
      const state = await viewStateOf(view, expected, viewTimeout);
      const members = state.members.filter(({ name }) => !leaving.has(name));
      const differences = state.differences.filter(
        (difference) => !leaving.has(difference.name) && !isStaleTagOnPausedNode(difference),
      );
      return { ...state, members, differences };
    };
    const states = await Promise.all(views.map(readViewState));
    return { ...compared, swarm, views: states, error: undefined };
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    const swarm = { services: [], tasks: [], nodes: [] };
    return { ...compareSwarm([], swarm), swarm, views: [], error: error.message };
  }
}

/** Whether every service runs what was declared, and the agents see exactly its members. */
function hasConverged(observation: SwarmObservation): boolean {
  return isSettled(observation) && observation.views.length > 0 && hasFormed(observation.views);
}

/** Whether every service runs what was declared. */
function isSettled({ pending, refused, error }: SwarmObservation): boolean {
  return error === undefined && pending.length + refused.length === 0;
}

/** Whether Swarm has rolled back a service and finished with all others. */
function isRefused({ pending, refused }: SwarmObservation): boolean {
  return refused.length > 0 && pending.length === 0;
}

function waitsFor({ pending, views, error }: SwarmObservation): Reasons {
  if (error !== undefined) return [["the Swarm's manager", error]];
  // The members are those of the tasks.
  if (pending.length === 0) return reasonsIn(views);
  return pending.map(({ service, problem }) => [service, problem]);
}

export interface SwarmFormationInput extends SwarmTasksInput {
  readonly profile: Profile;
  /** Not read; a change makes Pulumi run the check again. */
  readonly revisions: readonly string[];
  /** Likewise; changes when members do not see each other although the configuration is unchanged. */
  readonly generation: string;
}

/** The members, and the agent on this engine that sees them. */
export interface SwarmFormationResult {
  readonly view: Stored<View>;
  readonly members: Member[];
}

/** Milliseconds between two checks. */
const pollInterval = 300;

/**
 * Milliseconds within which the tasks of rolled-back services must see all other members. The new seed and the new host
 * agents may know only each other, and a partition that this check does not merge lasts until the next `up`.
 */
const rollbackTimeout = 30_000;

/**
 * Waits until every service runs what was declared and the agents on this Docker engine see exactly the members that
 * correspond to Swarm's tasks. Members that have failed, or whose slot another task has taken, are then removed from
 * the member list, because their names are never reused. Serf lists members that left for a day.
 *
 * @throws Error with what is missing and Swarm's reasons, if Swarm rolls back a service or the deadline passes.
 */
export async function waitForFormation(
  engine: Engine,
  input: SwarmFormationInput,
): Promise<SwarmFormationResult> {
  let rollbackDeadline: number | undefined;
  const hasRolledBack = (observation: SwarmObservation) => {
    if (!isRefused(observation)) return false;
    rollbackDeadline ??= Date.now() + rollbackTimeout;
    const isIncomplete = (view: ViewState) =>
      view.error !== undefined || missingFrom(view).length > 0;
    const isComplete = observation.views.length > 0 && !observation.views.some(isIncomplete);
    return isComplete || Date.now() > rollbackDeadline;
  };
  // Pulumi deletes what is no longer declared at the end.
  const observation = await pollAloud(() => observeSwarm(engine, input, localViews, true), {
    waitsFor,
    until: (observation) => hasConverged(observation) || hasRolledBack(observation),
    timeout: input.timeout * 1000,
    interval: pollInterval,
    between: atMostEvery(repairInterval, ({ views, expected }) =>
      Promise.all(views.map((view) => joinMissing(view, expected))),
    ),
  });
  if (!hasConverged(observation)) return await throwNotConverged(engine, input, observation);
  const [state] = observation.views as readonly [ViewState];
  await prune(state, observation);
  const members = state.members.filter(({ status }) => status === "alive");
  return { view: storedView(state.view), members };
}

/** Waits until every service runs what was declared, whatever its agents see. Throws like {@link waitForFormation}. */
export async function waitForTasks(
  engine: Engine,
  input: SwarmTasksInput,
): Promise<SwarmObservation> {
  const isDecided = (current: SwarmObservation) => isSettled(current) || isRefused(current);
  const observation = await pollAloud(
    () => observeSwarm(engine, input, () => Promise.resolve([])),
    {
      waitsFor,
      until: isDecided,
      timeout: input.timeout * 1000,
    },
  );
  return isSettled(observation) ? observation : await throwNotConverged(engine, input, observation);
}

/** Milliseconds to wait for a complete cluster: on a busy host, agents respond late and suspect each other. */
const formationGrace = 10_000;

/**
 * Whether the cluster is complete, now or within {@link formationGrace}.
 *
 * @param known the members that count as its own. Default: also the tasks that Swarm has started by itself since then.
 */
export async function isFormed(
  engine: Engine,
  input: SwarmTasksInput,
  known?: readonly Member[],
): Promise<boolean> {
  const observation = await poll(() => observeSwarm(engine, input), {
    until: hasConverged,
    timeout: formationGrace,
  });
  const isKnown = ({ name }: Pick<Member, "name">) =>
    known?.some((member) => member.name === name) ?? true;
  return hasConverged(observation) && observation.expected.every(isKnown);
}

/** Milliseconds within which members must have left and been removed from the member list. */
const pruneTimeout = 15_000;

/** Waits for leaving members, and removes members that failed or whose slot another task has taken. */
async function prune({ view, members }: ViewState, { expected }: SwarmObservation): Promise<void> {
  const names = new Set(expected.map(({ name }) => name));
  const slots = new Set(expected.map(stableTaskName));
  const isLeaving = ({ name, status }: Member) => status === "leaving" && !names.has(name);
  const isLost = (member: Member) =>
    (member.status === "failed" && !names.has(member.name)) ||
    (member.status === "left" && slots.has(stableTaskName(member)));
  const deadline = Date.now() + pruneTimeout;
  const pruned = new Set<string>();
  for (let seen = members; Date.now() < deadline;) {
    const lost = seen.filter(isLost);
    for (const { name } of lost) {
      if (pruned.has(name)) continue;
      pruned.add(name);
      void withAgent(view, (agent) => agent.forget(name)).catch(() => undefined);
    }
    if (lost.length === 0 && !seen.some(isLeaving)) return;
    await pause(pollInterval);
    seen = await membersSeenBy(view, viewTimeout).catch(() => seen);
  }
}

/** Throws an error that explains why the Swarm has not converged. */
async function throwNotConverged(
  engine: Engine,
  { timeout, secrets = [] }: SwarmTasksInput,
  observation: SwarmObservation,
): Promise<never> {
  const logs = await logsOf(engine, [...observation.refused, ...observation.pending], secrets);
  const { refused, pending, views, error } = observation;
  if (refused.length > 0) {
    const rows = refused.map(({ service, problem }) => [service, problem]);
    const table = formatTable([["SERVICE", "REASON"], ...rows]);
    throw new Error(`Swarm has refused the change:\n${table}${logs}`);
  }
  const rows = [
    ...pending.map(({ service, problem }) => [service, "-", problem]),
    ...views.flatMap(({ view, differences, error: viewError }) =>
      viewError === undefined
        ? differences.map(({ name, problem }) => [name, view.name, problem])
        : [[view.name, "-", `no answer: ${viewError.replace(/\n.*/s, "")}`]],
    ),
    ...(views.length === 0 ? [["-", "-", "this engine runs no agent of the stack"]] : []),
  ];
  throw new Error(
    `The cluster has not formed within ${timeout} s (setting convergenceTimeout):\n` +
      (error ?? formatTable([["SERVICE OR MEMBER", "SEEN BY", "PROBLEM"], ...rows])) +
      logs,
  );
}

/** The log tails of failed tasks, to append to an error. */
async function logsOf(
  engine: Engine,
  failures: readonly ServiceFailure[],
  secrets: readonly string[],
): Promise<string> {
  // All logs are read, because a task that Docker could not start has none.
  const failed = failures.filter(({ task }) => task !== undefined);
  const logs = failed.map(async ({ service, task }) => {
    const log = endingOf(await taskLog(engine, task!, searchedLines, secrets), 10);
    return log === "" ? "" : `\nThe log of a failed task of ${service} ends:\n${quoted(log)}`;
  });
  const nonEmpty = (await Promise.all(logs)).filter((log) => log !== "");
  // If many fail, it is usually for the same reason.
  return nonEmpty.slice(0, 2).join("");
}
