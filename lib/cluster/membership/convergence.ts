/** The convergence check for members in containers: an `up` finishes when they have formed a cluster. */
import type { Engine, Engines } from "../../docker/engine.ts";
import { type FoundContainer, runningAgentContainers } from "../../docker/found.ts";
import type { NamedEngine } from "../../docker/host.ts";
import { enginesFrom, type Stored } from "../../docker/storedEngines.ts";
import { assignment, byUsage } from "../../output/advice.ts";
import { atMostEvery, poll } from "../../system/poll.ts";
import { formatTable } from "../../output/table.ts";
import type { Labels } from "../../naming/labels.ts";
import type { ExpectedMember, Member } from "../../serf/members.ts";
import { agentIn } from "../../serf/stackAgent.ts";
import type { Profile } from "../../serf/start.ts";
import {
  agentContainersOn,
  failIfSeedKeepsExiting,
  logsOfExited,
  reloadAgent,
} from "../containers/lifecycle.ts";
import { awaitWorkloads, hasWorkload, type ReadyTimeouts } from "../containers/readiness.ts";
import {
  adviceOnUnexpected,
  adviceOnWrongTags,
  announceReturn,
  byName,
  expelContainers,
  forgetFailedMembers,
  hasFormed,
  joinMissing,
  reasonsIn,
  type ViewState,
  viewStateOf,
} from "./compare.ts";
import { reloadHostAgent } from "./hostReload.ts";
import { asListed, guestPatternsOf, memberNameOf } from "./own.ts";
import { ownAddressAdvice } from "./peers.ts";
import {
  containerView,
  joinFew,
  membersSeenBy,
  repairInterval,
  synchronize,
  type View,
  viewFrom,
  withAgent,
} from "./views.ts";
import { pollAloud } from "../../output/waits.ts";

export interface ConvergenceInput {
  readonly expected: readonly ExpectedMember[];
  /** The views to check. The first is the seed's, which is printed. */
  readonly views: readonly View[];
  /** The folder of a previous host agent process that is no longer declared. Default: there was none. */
  readonly formerHostDir?: string;
  /** The members on engines that are not listed any more, which Pulumi deletes last. Default: none. */
  readonly leaving?: readonly string[] | undefined;
  /** The cluster's network; other containers that have become members are disconnected from it. */
  readonly network: string;
  readonly engines: Engines;
  readonly labels: Labels;
  /** The names of external agents that may join but are not waited for. Default: none. */
  readonly guests?: readonly string[];
  readonly profile: Profile;
  /** Seconds. */
  readonly timeout: number;
  /** Default: there are no workloads. */
  readonly readyTimeouts?: ReadyTimeouts;
}

/** Up to state format 8, only a stack with the setting `engines` has that key. */
export type StoredConvergenceInput = Stored<Omit<ConvergenceInput, "engines">> & {
  readonly engines?: readonly NamedEngine[];
};

/** @param only as for {@link enginesFrom}. */
export function convergenceInputFrom(
  stored: StoredConvergenceInput,
  only: Engine,
): ConvergenceInput {
  const views = stored.views.map((view) => viewFrom(view, only));
  return { ...stored, views, engines: enginesFrom(stored.engines, only) };
}

/** Milliseconds between two checks. */
const pollInterval = 200;

/**
 * The initial and maximum timeouts for reading a view, in milliseconds. A lost agent should time out quickly, but an
 * engine whose CPUs are busy with hundreds of joining agents responds slowly.
 */
const [shortestTimeout, longestTimeout] = [5000, 60_000];

/** Up to this cluster size, every member's view is checked at the end; with more members that would take too long. */
const fewMembers = 10;

/**
 * Waits until every view sees exactly the expected members alive. Members that are no longer declared are tolerated:
 * Pulumi decides whether to delete them, and does so at the very end.
 *
 * @returns the members as the seed sees them.
 * @throws Error at the deadline, with what each view is missing and the tails of logs.
 */
export async function waitForCluster(input: ConvergenceInput): Promise<readonly Member[]> {
  const { engines, expected, formerHostDir, leaving = [] } = input;
  let { views } = input;
  // The first connection to an agent is the slowest, so it is opened in the background.
  for (const view of views) void withAgent(view, () => Promise.resolve()).catch(() => undefined);
  const previousHost = formerHostDir === undefined ? [] : [agentIn(engines[0], formerHostDir)];
  const agents = await agentContainersOn(engines, input.labels);
  const isExpected = (name: string) => expected.some((member) => member.name === name);
  const presentNames = [...agents, ...previousHost].map(({ name }) => name);
  const undeclared = [...presentNames, ...leaving].filter((name) => !isExpected(name));
  // First, because the joins below would bring a member into the cluster before its workload has started.
  const workloads = agents.filter((agent) => hasWorkload(agent) && isExpected(agent.name));
  await awaitWorkloads(workloads, input.readyTimeouts ?? {});
  const guests = [...(input.guests ?? []), ...undeclared.flatMap(guestPatternsOf)];
  const deadline = Date.now() + input.timeout * 1000;
  const repairNow = atMostEvery(repairInterval, (states: readonly ViewState[]) =>
    repair(input, states),
  );
  let viewTimeout = shortestTimeout;
  const [seed] = views as [View];
  const synchronizeSeed = async (
    sufficient: "all" | "some",
    listed?: readonly FoundContainer[],
  ) => {
    const running = await runningMembers(input, listed);
    const others = running.filter(({ name }) => name !== seed.name);
    await meetNewMembers(seed, others);
    const answers = await synchronize(seed, others, deadline - Date.now());
    if (running.length < expected.length) return false;
    const isDone = answers === "all" || answers === sufficient;
    // A member can still see another member as leaving, until that member announces itself again.
    if (isDone && expected.length <= fewMembers) views = await allViews(input);
    return isDone;
  };
  let isSynchronized = await synchronizeSeed("all", workloads.length === 0 ? agents : undefined);
  const isDone = (states: readonly ViewState[]) => hasFormed(states) && isSynchronized;
  const states = await pollAloud(
    () => Promise.all(views.map((view) => viewStateOf(view, expected, viewTimeout, guests))),
    {
      until: isDone,
      waitsFor: reasonsIn,
      timeout: deadline - Date.now(),
      interval: (states) => (hasFormed(states) ? 0 : pollInterval),
      between: async (states) => {
        if (states.some(({ error }) => error !== undefined)) {
          await failIfSeedKeepsExiting(engines[0], input.labels);
          const remainingTime = Math.max(shortestTimeout, deadline - Date.now());
          viewTimeout = Math.min(2 * viewTimeout, longestTimeout, remainingTime);
        }
        if (hasFormed(states)) isSynchronized = await synchronizeSeed("some");
        else await repairNow(states);
      },
    },
  );
  if (!isDone(states)) {
    const logs = await Promise.all(
      engines.map((engine) => logsOfExited(engine, failingMembers(states))),
    );
    throw new Error(describeStates(input, states) + logs.join(""));
  }
  const [state] = states as [ViewState];
  // The states omit undeclared members. One that has failed cannot leave when Pulumi deletes it.
  const withUndeclared =
    undeclared.length === 0 ? state : await viewStateOf(seed, expected, viewTimeout, input.guests);
  await forgetFailedMembers(withUndeclared, expected);
  return state.members.filter(({ status }) => status === "alive").map(asListed);
}

/** Waits briefly for members that the seed has never heard of. After them, all others would have to be synchronized again. */
async function meetNewMembers(seed: View, members: readonly ExpectedMember[]): Promise<void> {
  const findNew = async () => {
    const known = byName(await membersSeenBy(seed, shortestTimeout));
    return members.filter((member) => !known.has(memberNameOf(member)));
  };
  await poll(findNew, {
    until: (unknown) => unknown.length === 0,
    between: (unknown) => joinFew(seed, unknown),
    timeout: repairInterval,
    interval: 50,
  }).catch(() => undefined);
}

/**
 * The expected members that are running. An agent that is asked to join a stopped member keeps trying for seconds, and
 * joins no other member meanwhile, even in the next `up`.
 *
 * @param listed the containers, if they have just been listed.
 */
async function runningMembers(
  input: ConvergenceInput,
  listed?: readonly FoundContainer[],
): Promise<ExpectedMember[]> {
  const running = runningAgentContainers(
    listed ?? (await agentContainersOn(input.engines, input.labels)),
  );
  // A host agent process has no container.
  const processes = input.views.filter(({ kind }) => kind === "host");
  const names = new Set([...running, ...processes].map(({ name }) => name));
  return input.expected.filter(({ name }) => names.has(name));
}

/** The given views, and those of all other members in the stack's containers. */
async function allViews({ expected, views, engines, labels }: ConvergenceInput): Promise<View[]> {
  const otherNames = new Set(expected.map(({ name }) => name));
  for (const { name } of views) otherNames.delete(name);
  const agents = await agentContainersOn(engines, labels);
  return [...views, ...agents.filter(({ name }) => otherNames.has(name)).map(containerView)];
}

/** Joins members that have not found each other, reloads members with wrong tags, and expels foreign containers. */
async function repair(input: ConvergenceInput, states: readonly ViewState[]): Promise<void> {
  const { network, engines, labels } = input;
  const running = await runningMembers(input);
  await Promise.all(states.map((state) => joinMissing(state, running)));
  const views = await allViews(input);
  await Promise.all(states.map((state) => announceReturn(state, running, views)));
  // A reload restores declared tags that were changed at run time.
  const mistagged = membersWithWrongTags(states);
  for (const { view } of states) {
    if (view.kind !== "host" || !mistagged.includes(view.name)) continue;
    await reloadHostAgent(view).catch(() => undefined);
  }
  const containers = mistagged.length === 0 ? [] : await agentContainersOn(engines, labels);
  await Promise.all(containers.filter(({ name }) => mistagged.includes(name)).map(reloadAgent));
  const differences = states.flatMap(({ differences }) => differences);
  await Promise.all(engines.map((engine) => expelContainers(engine, differences, network, labels)));
}

/** A table of what each view is missing, and what to do about it. */
export function describeStates(
  { expected, profile, timeout }: Pick<ConvergenceInput, "expected" | "profile" | "timeout">,
  states: readonly ViewState[],
): string {
  const rows = states.flatMap(({ view, differences, error }) =>
    error === undefined
      ? differences.map(({ name, address, problem }) => [view.name, name, address, problem])
      : [[view.name, "-", "-", `no answer: ${error.replace(/\n.*/s, "")}`]],
  );
  const allDifferences = states.flatMap(({ differences }) => differences);
  return (
    `The cluster of ${expected.length} has not formed within ${timeout} s ` +
    "(setting convergenceTimeout):\n" +
    formatTable([["SEEN BY", "MEMBER", "ADDRESS", "PROBLEM"], ...rows]) +
    adviceOnUnexpected(allDifferences) +
    adviceOnWrongTags(allDifferences) +
    adviceOnAdvertised(expected) +
    adviceOnLargeCluster(expected.length, profile)
  );
}

/** Empty unless the members are advertised. */
function adviceOnAdvertised([seed]: readonly ExpectedMember[]): string {
  return seed?.memberName === undefined ? "" : `\n${ownAddressAdvice(seed.address)}`;
}

/** The members that do not answer, and those that other members do not see as expected. */
export function failingMembers(states: readonly ViewState[]): string[] {
  const names = states.flatMap(({ view, differences, error }) =>
    error === undefined
      ? differences.filter(({ problem }) => problem !== "unexpected").map(({ name }) => name)
      : [view.name],
  );
  return [...new Set(names)];
}

export function membersWithWrongTags(states: readonly ViewState[]): string[] {
  const names = states.flatMap(({ differences }) =>
    differences.filter(({ problem }) => problem === "wrong tags").map(({ name }) => name),
  );
  return [...new Set(names)];
}

/** What to do if the agents may be too many to answer each other in time; empty for a smaller cluster. */
export function adviceOnLargeCluster(members: number, profile: Profile): string {
  // 100 agents can form a cluster with Serf's default profile on 2 cores; docs/reference/performance.md has the figures.
  if (members < 100 || profile === "wan") return "";
  return (
    `\n${members} agents on one host may be too busy to answer each other in time. ` +
    `${byUsage("Run", "Set")} ${assignment("profile", "wan")} (profile is ${profile}), which lets them wait longer, or increase ` +
    "convergenceTimeout."
  );
}
