import { UserError } from "./errors.ts";
import { stopSignals } from "./foreground.mjs";

/** Turns Ctrl-C and similar signals into an abort signal, so that `work` can clean up before the process exits. */
export async function interruptible<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const interruption = new AbortController();
  const abort = () => interruption.abort();
  for (const signal of stopSignals) process.on(signal, abort);
  try {
    return await work(interruption.signal);
  } catch (error) {
    throw (error as Error).name === "AbortError"
      ? new UserError("Interrupted; nothing was written.")
      : error;
  } finally {
    for (const signal of stopSignals) process.off(signal, abort);
  }
}
