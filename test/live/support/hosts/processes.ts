import { run } from "../../../../lib/system/run.ts";
import { startTimeOf } from "../../../../lib/system/startTime.mjs";
import { eventually } from "./eventually.ts";

/** A process. The start time distinguishes it from a later one with the same pid. */
export interface Process {
  readonly pid: number;
  readonly born: string | undefined;
}

export function processOf(pid: number): Process {
  return { pid, born: startTimeOf(pid) };
}

export function isRunning({ pid, born }: Process): boolean {
  return born !== undefined && startTimeOf(pid) === born;
}

/** Kills processes, and waits until they have exited. */
export async function endAll(
  processes: readonly Process[],
  signal: NodeJS.Signals = "SIGKILL",
): Promise<void> {
  for (const { pid } of processes.filter(isRunning)) send(pid, signal);
  // The first process in a pid namespace exits only after all others there.
  await eventually("The end of the processes", 60_000, () =>
    processes.some(isRunning) ? undefined : true,
  );
}

/** All processes of this machine. */
export async function allProcesses() {
  const table = (await run("ps", ["-eo", "pid=,ppid=,comm="])).trim().split("\n");
  return table.map((line) => {
    const [pid, parent, ...program] = line.trim().split(/\s+/);
    return { pid: Number(pid), parent: Number(parent), program: program.join(" ") };
  });
}

/** Kills a process and all its descendants, except the spared ones. */
export async function killTree(pid: number, spared: readonly number[] = []): Promise<void> {
  for (const member of await standstill(pid)) {
    send(member, spared.includes(member) ? "SIGCONT" : "SIGKILL");
  }
}

/** Suspends a process and all its descendants, so that they start nothing in the meantime. */
async function standstill(pid: number): Promise<Set<number>> {
  const stopped = new Set<number>();
  for (let added = [pid]; added.length > 0;) {
    for (const member of added) {
      stopped.add(member);
      send(member, "SIGSTOP");
    }
    added = (await allProcesses())
      .filter(({ pid, parent }) => stopped.has(parent) && !stopped.has(pid))
      .map(({ pid }) => pid);
  }
  return stopped;
}

function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // It has exited along with another process.
  }
}
