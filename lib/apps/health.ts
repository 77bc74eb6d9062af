/**
 * Whether the instances of apps are healthy. Releases, the end of every `up`, `status` and `drift` share this
 * definition.
 */
import { engineTime } from "../docker/engineInfo.ts";
import { describeLogTail } from "../docker/logs.ts";
import { onEngine } from "../docker/scope.ts";
import { pause } from "../host/run.ts";
import { runHealthCommand } from "./healthCommand.ts";
import {
  type AppCheck,
  probeApp,
  type InstanceContainer,
  type InstanceState,
  instanceState,
} from "./instances.ts";
import type { AppRelease } from "./releaseInput.ts";

/** An instance and its health check. */
export interface CheckedInstance extends Omit<InstanceContainer, "member"> {
  readonly group: string;
  /** Undefined for a worker, which must only run. */
  readonly check: AppCheck | undefined;
  /** The container on its network that runs the check. */
  readonly askedBy: string;
  /** In seconds, like `startTimeout`. Undefined: the setting's default. */
  readonly minUptime: number | undefined;
  readonly startTimeout: number;
}

export interface HealthFailure {
  /** The rest of a sentence that begins with the instance. */
  readonly what: string;
  /** Whether it has exited by itself. */
  readonly hasExited: boolean;
}

/** Milliseconds between two inspections of an instance. */
export const pollInterval = 200;

/** The default of `minUptime` for an app without a health check, in seconds. */
const workerUptime = 5;

export function checkedInstances(app: AppRelease): CheckedInstance[] {
  const { group, check, minUptime, startTimeout } = app;
  return app.instances.map(({ member, ...instance }) => {
    return { ...instance, group, check, askedBy: app.askedBy ?? member, minUptime, startTimeout };
  });
}

/**
 * Whether Docker keeps restarting a container: after each restart it has to run 10 s longer to count as stable, up to a
 * minute.
 */
export function isCrashLooping(
  {
    isRestarting,
    restarts,
    startedAt,
  }: Pick<InstanceState, "isRestarting" | "restarts" | "startedAt">,
  now: number,
): boolean {
  return isRestarting || (restarts > 0 && now - startedAt < Math.min(restarts, 6) * 10_000);
}

/**
 * Waits until an instance is healthy, or until it is clear that it is not.
 *
 * @throws as soon as the signal aborts.
 */
export function awaitHealthy(
  instance: CheckedInstance,
  signal?: AbortSignal,
): Promise<HealthFailure | undefined> {
  const { container, engine, check, minUptime, startTimeout } = instance;
  const uptime = (minUptime ?? (check ? 0 : workerUptime)) * 1000;
  return onEngine(engine, async () => {
    const deadline = Date.now() + startTimeout * 1000;
    const first = await instanceState(container);
    for (let state = first; ; state = await instanceState(container)) {
      signal?.throwIfAborted();
      const { isRunning, isPaused, isRestarting, exitCode, restarts } = state;
      const isLate = Date.now() > deadline;
      if (!isRunning) return { what: `exited with code ${exitCode}`, hasExited: true };
      if (isPaused) return { what: "is paused", hasExited: false };
      // One more exit is allowed: the app may just have lost its connection to a database that was replaced.
      if (restarts > first.restarts + 1 || (isRestarting && isLate)) {
        return { what: `keeps exiting, and was restarted ${restarts} times`, hasExited: true };
      }
      const failure = isRestarting ? undefined : await checkOnce(instance, state);
      if (failure !== undefined && isLate) {
        return { what: `${failure}, and ${startTimeout} s are over`, hasExited: false };
      }
      if (failure === undefined && (await isStable(state, uptime))) return undefined;
      await pause(pollInterval);
    }
  });
}

/** Returns the first health check that fails, as the rest of a sentence that begins with the instance. */
async function checkOnce(
  { container, check, askedBy }: CheckedInstance,
  { address, healthCommand }: InstanceState,
): Promise<string | undefined> {
  const probeFailure = check && (await probeApp(address, check, askedBy));
  if (probeFailure !== undefined)
    return `${probeFailure} at port ${check!.port}${check!.path ?? ""}`;
  return await runHealthCommand(container, healthCommand, check?.path);
}

/** @param uptime in milliseconds. */
async function isStable(state: InstanceState, uptime: number): Promise<boolean> {
  if (uptime === 0 && state.restarts === 0) return true;
  const now = await engineTime();
  return now - state.startedAt >= uptime && !isCrashLooping(state, now);
}

/** A sentence that names the instance, with the end of its log. */
export async function describeFailure(
  { group, id, container, engine }: CheckedInstance,
  { what }: HealthFailure,
): Promise<string> {
  const log = await onEngine(engine, () => describeLogTail(container));
  return `groups.${group}.app: the instance ${id} ${what}. ${log}`;
}
