/** Run-wide helpers: progress reports, and stopping children and cleaning up after an interrupt. */
import { pause } from "../../../lib/system/run.ts";

/** Reports progress on standard error. */
export function say(text: string): void {
  console.error(`bench: ${text}`);
}

const controller = new AbortController();

/** Aborted when the run should end early. */
export const interrupted = controller.signal;

/** Makes SIGINT and SIGTERM abort {@link interrupted} while a task runs, so that its `finally` blocks are run. */
export async function interruptible(task: () => Promise<void>): Promise<void> {
  const abort = (signal: NodeJS.Signals) => controller.abort(new Error(`ended by ${signal}`));
  process.on("SIGINT", abort).on("SIGTERM", abort);
  try {
    await task();
  } finally {
    process.off("SIGINT", abort).off("SIGTERM", abort);
  }
}

/** Waits. Throws when the run is interrupted. */
export async function rest(milliseconds: number): Promise<void> {
  await pause(milliseconds);
  interrupted.throwIfAborted();
}
