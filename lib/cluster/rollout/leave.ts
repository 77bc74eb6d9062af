/**
 * A member that is removed for good runs its `preStopCommand` and its `leaveCommand`, and then leaves. Pulumi would delete
 * all such members at once, in no fixed order.
 */
import { EngineError, engineRetries } from "../../docker/api.ts";
import type { Engine, Engines } from "../../docker/engine.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { upCommand } from "../../output/advice.ts";
import { UserError } from "../../system/errors.ts";
import { withLock } from "../../system/lock.mjs";
import { retry } from "../../system/poll.ts";
import { pause } from "../../system/run.ts";
import { type Labels, workloadLabel } from "../../naming/labels.ts";
import { lockPath } from "../../naming/locks.ts";
import { agentContainers, removeContainers } from "../containers/lifecycle.ts";
import { describeWorkloads } from "../containers/readiness.ts";
import { readWorkloads, type WorkloadStates } from "../containers/workloadStates.ts";
import { type Graph, type Handover, type LeavingMember, settingOf } from "./graph.ts";
import { describePreStop, runInMember, wasNeverReady } from "./handover.ts";
import type { LeaveInput } from "./leaveOrder.ts";
import { explainingWait, pollAloud, type Say } from "../../output/waits.ts";

export interface LeaveContext {
  readonly engines: Engines;
  readonly labels: Labels;
  /** The container of a leaving member, if it has one that belongs to this state. */
  containerOf(name: string): FoundContainer | undefined;
  /** Called with the members of each step before it begins. */
  track(names: readonly string[]): void;
  announce(message: string): void;
  /** Says what a long wait is for. Default: on standard error. */
  readonly explain?: Say;
  isInterrupted(): boolean;
}

/** @throws UserError that names the members which have stayed, if a step fails or the user interrupts. */
export async function leaveInOrder(graph: Graph, context: LeaveContext): Promise<void> {
  const { leaving: steps = [] } = graph;
  const hasWorkload = ({ name, handover }: LeavingMember) =>
    handover !== undefined || workloadLabel in (context.containerOf(name)?.labels ?? {});
  // Pulumi takes a single step just as well, but would not say that a workload was killed.
  if (steps.length < 2 && !steps.flat().some(hasWorkload)) return;
  const remaining = new Set(steps.flat().filter(({ name }) => context.containerOf(name)));
  for (const { name, handover } of steps.flat().filter((member) => !remaining.has(member)))
    if (handover) context.announce(`${name} is already gone.`);
  try {
    for (const planned of steps) {
      const step = planned.filter((member) => remaining.has(member));
      context.track(namesOf(step));
      if (context.isInterrupted())
        throw new UserError(`The change was interrupted. ${upCommand()} continues it.`);
      await Promise.all(step.map((member) => remove(member, remaining, graph, context)));
    }
  } catch (error) {
    if (!(error instanceof UserError || error instanceof EngineError)) throw error;
    const names = namesOf([...remaining]).join(", ");
    throw new UserError(error.message + (names && `\nThese members have not left: ${names}.`));
  } finally {
    context.track([]);
  }
}

/** @param remaining the leaving members that are still there. This one is taken out when it has left. */
async function remove(
  member: LeavingMember,
  remaining: Set<LeavingMember>,
  { groups }: Graph,
  context: LeaveContext,
): Promise<void> {
  const { name, group, handover } = member;
  const container = context.containerOf(name)!;
  const leave = async () => {
    await retry(() => removeContainers(container.engine, [container]), engineRetries);
    remaining.delete(member);
  };
  if (handover === undefined) return leave();

  const staying = namesOf(groups.find(({ name }) => name === group)?.members ?? []);
  const leaving = namesOf([...remaining].filter((other) => other.group === group));
  const ready = await awaitReady(staying, leaving, 0, handover, context);
  const run = (setting: "preStopCommand" | "leaveCommand") =>
    explainingWait(
      runInMember(container, group, setting, handover),
      () => [[name, `its ${setting} is running`]],
      context.explain,
    );
  const isStopPrepared = ready.includes(name) && Boolean(handover.preStopCommand?.length);
  const notStopped = isStopPrepared ? await run("preStopCommand") : undefined;
  if (isStopPrepared && notStopped === undefined) context.announce(describePreStop(name));
  const problem = notStopped ?? (await run("leaveCommand"));
  const setting = notStopped === undefined ? settingOf(handover) : "preStopCommand";
  if (problem !== undefined && (ready.includes(name) || !(await wasNeverReady(container)))) {
    const broken = leaving.filter((other) => other === name || !ready.includes(other));
    throw new UserError(
      `In ${name}, groups.${group}.workload.${setting} ${problem}\n${upCommand()} runs it again. ` +
        `To remove broken members without it, first run ` +
        `\`docker rm --force ${broken.join(" ")}\` on their Docker engine. Their volumes stay.`,
    );
  }
  await leave();
  context.announce(
    problem === undefined
      ? `${name} has ${handover.command.length > 0 ? "run its leaveCommand, and has " : ""}left.`
      : `${name} has never been ready, and has left although its leaveCommand has not succeeded.`,
  );
  // A health check that fails because of the leave needs some time to show that.
  await pause(handover.minUptime * 1000);
  const rest = ready.filter((other) => other !== name);
  await awaitReady(staying, rest, handover.timeout, handover, context);
}

const namesOf = (members: readonly { readonly name: string }[]): string[] =>
  members.map(({ name }) => name);

/**
 * Waits for the rest of a group. The members that leave later need not become ready: they may be broken, or be the last
 * of a removed group, without a quorum.
 *
 * @param patience seconds for which those are waited for.
 * @returns those of them that are ready.
 */
async function awaitReady(
  staying: readonly string[],
  leavingLater: readonly string[],
  patience: number,
  { timeout, minUptime }: Handover,
  context: LeaveContext,
): Promise<string[]> {
  const start = Date.now();
  const isReadyIn = (states: WorkloadStates) => (name: string) =>
    states.has(name) && states.get(name)!.reason === undefined;
  const read = () => readWorkloads(context, [...staying, ...leavingLater]);
  const unreadyIn = (states: WorkloadStates, names: readonly string[]) =>
    names
      .filter((name) => !isReadyIn(states)(name))
      .map((name) => [name, states.get(name)?.reason ?? "it has no container"] as const);
  const states = await pollAloud(() => retry(read, engineRetries), {
    waitsFor: (states) => unreadyIn(states, [...staying, ...leavingLater]),
    say: context.explain,
    until: (states) =>
      staying.every(isReadyIn(states)) &&
      (leavingLater.every(isReadyIn(states)) || Date.now() - start >= patience * 1000),
    timeout: (timeout + minUptime) * 1000,
    interval: 700,
  });
  const unready = unreadyIn(states, staying);
  if (unready.length === 0) return leavingLater.filter(isReadyIn(states));
  const reasons = unready.map(
    ([name, reason]) => [{ name, engine: states.get(name)?.engine }, reason] as const,
  );
  throw new UserError(
    `The members that stay are not ready after ${timeout + minUptime} s, so no further one leaves.` +
      (await describeWorkloads(new Map(reasons))),
  );
}

/**
 * The command with which Pulumi deletes a joiner, which usually has left by then. With `--target` only Pulumi knows which
 * members go. These commands then keep the budget, in any order.
 */
export async function leaveWithPermit(engine: Engine, input: LeaveInput): Promise<void> {
  const { name, turn: permit, labels } = input;
  const leave = async () => {
    const own = (await agentContainers(engine, labels)).filter((agent) => agent.name === name);
    await removeContainers(engine, own);
  };
  // Pulumi runs these helper scripts concurrently, on the same machine and as the same user.
  await withLock(lockPath(labels, `leaving-${permit}`), leave, { isQuiet: true });
}
