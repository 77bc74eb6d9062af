/** Repeats something until it has the wanted result, or no longer fails. */
import { pause } from "./run.ts";

interface Limits {
  /** Milliseconds after which the current attempt is the last. Default: no limit. */
  readonly timeout?: number;
  /** The maximum number of attempts. Default: no limit. */
  readonly attempts?: number;
}

export interface PollOptions<Result> extends Limits {
  readonly until: (result: Result) => boolean | Promise<boolean>;
  /** Milliseconds between two attempts. The function gets the number of attempts so far. Default: 300. */
  readonly interval?: number | ((result: Result, attempt: number) => number);
  /** Runs after each attempt that another one follows, for example to repair something. */
  readonly between?: (result: Result) => unknown;
}

/** Returns the first result that `until` accepts, or else the last one. There is at least one attempt. */
export async function poll<Result>(
  read: () => Result | Promise<Result>,
  { until, timeout = Infinity, attempts = Infinity, interval = 300, between }: PollOptions<Result>,
): Promise<Result> {
  const deadline = Date.now() + timeout;
  for (let attempt = 1; ; attempt++) {
    const result = await read();
    if ((await until(result)) || attempt >= attempts || Date.now() > deadline) return result;
    await between?.(result);
    await pause(typeof interval === "number" ? interval : interval(result, attempt));
  }
}

interface RetryOptions extends Limits {
  /** Whether another attempt may succeed. */
  readonly isTransient: (error: unknown) => boolean | Promise<boolean>;
  /** Milliseconds between two attempts. The function gets the number of attempts so far. */
  readonly interval: number | ((attempt: number) => number);
}

/** @throws the first error that is not transient, or else the last one. */
export async function retry<Result>(
  work: () => Promise<Result>,
  { isTransient, interval, ...limits }: RetryOptions,
): Promise<Result> {
  const [outcome] = await poll(() => Promise.allSettled([work()]), {
    ...limits,
    until: async ([outcome]) =>
      outcome.status === "fulfilled" || !(await isTransient(outcome.reason)),
    interval: (_, attempt) => (typeof interval === "number" ? interval : interval(attempt)),
  });
  if (outcome.status === "rejected") throw outcome.reason;
  return outcome.value;
}

/** Skips the calls that come within `interval` milliseconds of now, or of the last call that it has passed on. */
export function atMostEvery<Input>(
  interval: number,
  work: (input: Input) => Promise<unknown>,
): (input: Input) => Promise<void> {
  let nextAt = Date.now() + interval;
  return async (input) => {
    if (Date.now() <= nextAt) return;
    nextAt = Date.now() + interval;
    await work(input);
  };
}
