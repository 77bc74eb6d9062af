/**
 * Whether the instances of apps are healthy. Releases, the end of every `up`, `status` and `drift` share this
 * definition.
 */
import type { Engine } from "../docker/engine.ts";
import { engineTime } from "../docker/engineInfo.ts";
import { runningAgentContainers } from "../docker/found.ts";
import { findContainers } from "../docker/inventory.ts";
import { describeLogTail } from "../docker/logs.ts";
import { inspectIfExists } from "../docker/requests.ts";
import { isCrashLooping, keepsExiting } from "../docker/restarts.ts";
import { poll } from "../system/poll.ts";
import { type CheckFailure, runHealthCommand } from "./healthCommand.ts";
import {
  type AppCheck,
  probeApp,
  type InstanceContainer,
  type InstanceState,
  instanceState,
} from "./instances.ts";
import type { AppRelease } from "./release/input.ts";
import { pollAloud } from "../output/waits.ts";

/** An instance and its health check. */
export interface CheckedInstance extends InstanceContainer {
  readonly group: string;
  /** Undefined for a worker, which must only run. */
  readonly check: AppCheck | undefined;
  /** In seconds, like `startTimeout`. Undefined: the setting's default. */
  readonly minUptime: number | undefined;
  readonly startTimeout: number;
}

export interface HealthFailure extends CheckFailure {
  /** Whether it has exited by itself. */
  readonly hasExited: boolean;
}

/** Milliseconds between two inspections of an instance. */
export const pollInterval = 200;

/** Milliseconds between two checks of an instance that is healthy. */
export const watchInterval = 500;

/** The default of `minUptime` for an app without a health check, in seconds. */
const workerUptime = 5;

export function checkedInstances(app: AppRelease): CheckedInstance[] {
  const { group, check, minUptime, startTimeout } = app;
  return app.instances.map((instance) => ({ ...instance, group, check, minUptime, startTimeout }));
}

/** How long an instance has to be healthy before a release accepts it, in milliseconds. */
export function requiredUptime({ check, minUptime }: CheckedInstance): number {
  return (minUptime ?? (check ? 0 : workerUptime)) * 1000;
}

interface WaitOptions {
  /**
   * For how many milliseconds in a row it has to pass every check. Default: one pass is enough, once it has been
   * running for its `minUptime`.
   */
  readonly healthyFor?: number;
  readonly signal?: AbortSignal;
}

/**
 * Waits until an instance is healthy, or until it is clear that it is not.
 *
 * @throws as soon as the signal aborts.
 */
export async function awaitHealthy(
  instance: CheckedInstance,
  { healthyFor = 0, signal }: WaitOptions = {},
): Promise<HealthFailure | undefined> {
  const { container, engine, startTimeout } = instance;
  const deadline = Date.now() + startTimeout * 1000;
  let initialRestarts: number | undefined;
  /** The first of the passes in a row, and when the run began that had it. */
  let streak: { readonly since: number; readonly startedAt: number } | undefined;
  let hasPassed = false;
  let reason = "";
  /** Returns the outcome, or else the milliseconds until the next check. */
  const check = async (): Promise<HealthFailure | undefined | number> => {
    const state = await instanceState(engine, container);
    signal?.throwIfAborted();
    const { isRunning, isPaused, isRestarting, restarts, startedAt } = state;
    initialRestarts ??= restarts;
    const isLate = Date.now() > deadline;
    if (!isRunning) return exitFailure(state);
    if (isPaused) return { what: "is paused", hasExited: false };
    if (keepsExiting(restarts, initialRestarts) || (isRestarting && isLate)) {
      return { what: `keeps exiting, and was restarted ${restarts} times`, hasExited: true };
    }
    const failure = isRestarting ? undefined : await checkOnce(instance, state);
    if (failure !== undefined && isLate) {
      const what = `${failure.what}, and ${startTimeout} s are over`;
      const { advice } = failure;
      return { what: hasPassed ? afterPass(what) : what, hasExited: false, advice };
    }
    reason = failure?.what ?? (isRestarting ? "is restarting" : "has to stay healthy for a while");
    if (failure !== undefined || isRestarting) {
      streak = undefined;
      return pollInterval;
    }
    hasPassed = true;
    if (streak?.startedAt !== startedAt) streak = { since: Date.now(), startedAt };
    const remaining = streak.since + healthyFor - Date.now();
    if (remaining > 0) return Math.min(remaining, watchInterval);
    return (await isStable(engine, state, requiredUptime(instance))) ? undefined : pollInterval;
  };
  const outcome = await pollAloud(check, {
    until: (result) => typeof result !== "number",
    interval: Number,
    waitsFor: () => [[instance.id, `it ${reason}`]],
  });
  return outcome as HealthFailure | undefined;
}

/**
 * Checks an instance that has been healthy. Like HAProxy, it gives up after three failed checks in a row.
 *
 * @param startedAt when the run began that was healthy.
 */
export async function confirmHealthy(
  instance: CheckedInstance,
  startedAt: number,
): Promise<HealthFailure | undefined> {
  const check = async (): Promise<HealthFailure | undefined> => {
    const state = await instanceState(instance.engine, instance.container);
    if (!state.isRunning || state.isRestarting) return exitFailure(state);
    if (state.startedAt !== startedAt) return { what: "exited", hasExited: true };
    const what = state.isPaused ? "is paused" : (await checkOnce(instance, state))?.what;
    return what === undefined ? undefined : { what, hasExited: false };
  };
  const failure = await poll(check, {
    until: (failure) => failure === undefined || failure.hasExited,
    attempts: 3,
    interval: pollInterval,
  });
  return failure && { ...failure, what: afterPass(failure.what) };
}

function afterPass(what: string): string {
  return `was healthy at first, but ${what}`;
}

function exitFailure({ exitCode }: InstanceState): HealthFailure {
  const advice =
    "An app must keep running in the foreground, and has no terminal and no input. If its program needs them, as a shell " +
    "does, set `entrypoint` or `command` to one that does not. A program that should end needs a `schedule`.";
  return {
    what: `exited with code ${exitCode}`,
    hasExited: true,
    ...(exitCode === 0 && { advice }),
  };
}

/** Returns the first health check that fails. */
async function checkOnce(
  { engine, container, check, member }: CheckedInstance,
  { address, network, healthCommand }: InstanceState,
): Promise<CheckFailure | undefined> {
  const probeFailure =
    check && (await probeApp(engine, address, check, await proberOn(engine, network, member)));
  if (probeFailure !== undefined)
    return { what: `${probeFailure} at port ${check!.port}${check!.path ?? ""}` };
  return await runHealthCommand(engine, container, healthCommand, check?.path);
}

/** The agent that probes an instance: its member if that can, or else any. Only balancers are on an app's own network. */
async function proberOn(engine: Engine, network: string, member: string): Promise<string> {
  const own = await inspectIfExists(engine, member);
  if (own?.State.Status === "running" && own.NetworkSettings.Networks?.[network]) return member;
  const [other] = runningAgentContainers(await findContainers(engine, { network: [network] }));
  return other?.name ?? member;
}

/** @param uptime in milliseconds. */
async function isStable(engine: Engine, state: InstanceState, uptime: number): Promise<boolean> {
  if (uptime === 0 && state.restarts === 0) return true;
  const now = await engineTime(engine);
  return now - state.startedAt >= uptime && !isCrashLooping(state, now);
}

/** A sentence that names the instance, with the end of its log. */
export async function describeFailure(
  { group, id, container, engine }: CheckedInstance,
  { what, advice }: HealthFailure,
): Promise<string> {
  const log = await describeLogTail(engine, container);
  return `groups.${group}.app: the instance ${id} ${what}. ${advice === undefined ? "" : `${advice} `}${log}`;
}
