import type { Profile } from "../../../lib/serf/start.ts";
import { limit } from "../contenders/limit.ts";
import { formatSeconds, median } from "../report/figures.ts";
import { nextCluster } from "../support/place.ts";
import type { Parallelism } from "../support/result.ts";
import { say } from "../support/run.ts";
import { measureUp } from "./formation.ts";
import { removeLeftovers } from "./leftovers.ts";

const joiners = 20;

/** Measures `up` with 20 joiners for several numbers of containers created at once. */
export async function tryParallelisms(profile: Profile): Promise<Parallelism[]> {
  const tried = [1, 2, 4, 8, 16].map((atOnce) => ({ atOnce, seconds: [] as number[] }));
  // All once, then all again, so that a slow minute does not affect only one of them.
  for (const { atOnce, seconds } of [...tried, ...tried]) {
    const cluster = await nextCluster(joiners, profile);
    const steps = await limit(atOnce).prepare(cluster);
    try {
      seconds.push((await measureUp(cluster, steps)).up);
    } finally {
      await removeLeftovers();
    }
    say(`limit, ${atOnce} at once, N = ${joiners}: ${formatSeconds(seconds.at(-1))} s`);
  }
  return tried;
}

/** The number with the lowest median. */
export function best(tried: readonly Parallelism[]): number {
  const figure = ({ seconds }: Parallelism) => median(seconds) ?? Infinity;
  return tried.reduce((a, b) => (figure(b) < figure(a) ? b : a)).atOnce;
}
