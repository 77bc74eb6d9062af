import { pause } from "../../../../lib/system/run.ts";

/**
 * Polls until something is found.
 *
 * @param what describes it, for the error.
 * @param timeout milliseconds.
 * @param interval milliseconds between two polls.
 * @throws Error when it is not found in time.
 */
export async function eventually<T>(
  what: string,
  timeout: number,
  look: () => T | undefined | Promise<T | undefined>,
  interval = 20,
): Promise<T> {
  const deadline = Date.now() + timeout;
  for (;;) {
    const found = await look();
    if (found !== undefined) return found;
    if (Date.now() > deadline)
      throw new Error(`${what} did not appear within ${timeout / 1000} s.`);
    await pause(interval);
  }
}
