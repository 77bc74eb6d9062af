/** Whether the workloads of members are ready: their port accepts connections, or else they have run for some seconds. */
import { EngineError } from "../../docker/api.ts";
import { execute } from "../../docker/exec.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { stateOf } from "../../docker/requests.ts";
import { keepsExiting } from "../../docker/restarts.ts";
import { poll } from "../../host/poll.ts";
import { onOneLine, quoted } from "../../host/printable.ts";
import { forEachParallel } from "../../host/run.ts";
import { workloadLabel } from "../../naming/labels.ts";
import { memberProgram } from "../../naming/names.ts";
import { memberLog } from "./lifecycle.ts";

type Container = Pick<FoundContainer, "name" | "engine">;

export function hasWorkload({ labels }: Pick<FoundContainer, "labels">): boolean {
  return workloadLabel in labels;
}

/** @returns the reason, which begins with "its workload"; undefined if the workload is ready. */
export async function whyWorkloadIsNotReady({
  name,
  engine,
}: Container): Promise<string | undefined> {
  try {
    const reason = await execute(engine, name, [memberProgram, "ready"]);
    return onOneLine(reason.trim()) || undefined;
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    return "its workload is not running, or cannot be checked";
  }
}

const maxParallelChecks = 8;

/** When many workloads fail, the reason is usually the same. */
const maxLogs = 3;

/** Milliseconds. Each check starts a process in the container. */
const pollInterval = 500;

/**
 * Waits until workloads are ready.
 *
 * @param timeout in seconds.
 * @throws Error with their logs at the deadline, or as soon as a workload keeps exiting.
 */
export async function awaitWorkloads(
  containers: readonly Container[],
  timeout: number,
): Promise<void> {
  const initialRestarts = new Map<string, number>();
  let waiting = containers;
  const check = async () => {
    const failures = new Map<Container, string>();
    const crashing = new Map<Container, string>();
    await forEachParallel(waiting, maxParallelChecks, async (container) => {
      const { name, engine } = container;
      const reason = await whyWorkloadIsNotReady(container);
      if (reason === undefined) return;
      failures.set(container, reason);
      const { restarts } = await stateOf(engine, name);
      if (!initialRestarts.has(name)) initialRestarts.set(name, restarts);
      if (keepsExiting(restarts, initialRestarts.get(name)))
        crashing.set(container, `its container exited ${restarts} times`);
    });
    if (crashing.size > 0) throw new Error(`A workload keeps exiting.${await describe(crashing)}`);
    waiting = [...failures.keys()];
    return failures;
  };
  const failures = await poll(check, {
    until: ({ size }) => size === 0,
    timeout: timeout * 1000,
    interval: pollInterval,
  });
  if (failures.size === 0) return;
  throw new Error(
    `A workload is not ready after ${timeout} s (setting convergenceTimeout). A member joins only once its workload ` +
      "accepts connections at `port`, on all addresses; remove that setting if the workload first waits for other " +
      `members.${await describe(failures)}`,
  );
}

async function describe(failures: ReadonlyMap<Container, string>): Promise<string> {
  const descriptions = [...failures].map(async ([{ name, engine }, reason], index) => {
    const log = index < maxLogs ? await memberLog(engine, name) : "";
    return `\n${name}: ${reason}.${log === "" ? "" : ` Its log ends:\n${quoted(log)}`}`;
  });
  return (await Promise.all(descriptions)).join("");
}
