import type { Traffic } from "../../lib/apps/balancer/control.ts";

/** Milliseconds after which a sample says nothing about the current rate. */
const maxSampleAge = 60_000;

/** Measures request rates from one poll to the next. HAProxy's own rate misses what happened before the last second. */
export class RateMeter {
  readonly #samples = new Map<string, { readonly time: number; readonly requests: number }>();

  /** Keeps HAProxy's rate at the first poll, and when its counter has been reset. Any request makes a rate at least 1. */
  measure<T extends Traffic>(key: string, traffic: T, time = performance.now()): T {
    for (const [name, sample] of this.#samples)
      if (time - sample.time > maxSampleAge) this.#samples.delete(name);
    const { requests } = traffic;
    if (requests === undefined) return traffic;
    const previous = this.#samples.get(key);
    this.#samples.set(key, { time, requests });
    if (previous === undefined || requests < previous.requests || time <= previous.time)
      return traffic;
    return {
      ...traffic,
      rate: Math.ceil((1000 * (requests - previous.requests)) / (time - previous.time)),
    };
  }
}
