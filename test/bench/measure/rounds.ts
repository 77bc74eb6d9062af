import { closeViews } from "../../../lib/cluster/membership/views.ts";
import type { Profile } from "../../../lib/serf/start.ts";
import { formatSeconds } from "../report/figures.ts";
import type { Contender } from "../support/contender.ts";
import { nextCluster } from "../support/place.ts";
import type { Failure, Measurement, Metric } from "../support/result.ts";
import { interrupted, say } from "../support/run.ts";
import { assertAlive, measureUp } from "./formation.ts";
import { removeLeftovers } from "./leftovers.ts";

/** The image is rebuilt only up to this number of joiners, since that replaces every container. */
const mostRebuilt = 20;

/** The results of the rounds. */
interface Tally {
  readonly measurements: Measurement[];
  readonly failures: Failure[];
}

/**
 * Measures every contender once per round at each size. If a contender fails, that is recorded and the others
 * are still measured.
 *
 * @param tally is filled during the run, so that the figures are kept when it is interrupted.
 */
export async function measureRounds(
  contenders: readonly Contender[],
  { sizes, rounds, profile }: { sizes: readonly number[]; rounds: number; profile: Profile },
  tally: Tally,
): Promise<void> {
  for (const joiners of sizes) {
    for (let round = 1; round <= rounds; round++) {
      for (const contender of rotated(contenders, round - 1)) {
        await once(contender, joiners, round, profile, tally);
      }
    }
  }
}

/** Rotates the items, so that each round starts with another one. */
export function rotated<T>(items: readonly T[], by: number): T[] {
  const start = items.length === 0 ? 0 : by % items.length;
  return [...items.slice(start), ...items.slice(0, start)];
}

/** Runs all steps of a contender, starting and finishing with a clean engine. */
async function once(
  { name, prepare }: Contender,
  joiners: number,
  round: number,
  profile: Profile,
  tally: Tally,
): Promise<void> {
  const place = { contender: name, joiners, round };
  const title = `N = ${joiners}, round ${round}, ${name}`;
  const record = (metric: Metric, value: number) => {
    tally.measurements.push({ ...place, metric, value });
    const text = metric === "state" ? `${value} bytes` : `${formatSeconds(value)} s`;
    say(`${title}: ${metric} ${text}`);
  };
  let step = "prepare";
  const time = async (metric: Metric, task: () => Promise<unknown>) => {
    step = metric;
    const begin = Date.now();
    await task();
    record(metric, (Date.now() - begin) / 1000);
  };
  const cluster = await nextCluster(joiners, profile);
  try {
    const steps = await prepare(cluster);
    const { up, plan, apply, state, own, destroy } = steps;
    step = "up";
    const figures = await measureUp(cluster, steps);
    record("up", figures.up);
    record("cpu", figures.cpu);
    record("gap", figures.gap);
    step = "state";
    if (state) record("state", await state());
    if (plan) await time("plan", plan);
    if (apply) await time("apply", apply);
    if (own) {
      step = "resize";
      await own.resize(joiners + 1);
      await time("grow", up);
      await assertAlive(own.seed, joiners + 2).finally(closeViews);
      step = "resize";
      await own.resize(joiners);
      await time("shrink", up);
      if (joiners <= mostRebuilt) {
        step = "touch";
        await own.touch();
        await time("rebuild", up);
        await assertAlive(own.seed, joiners + 1).finally(closeViews);
      }
    }
    await time("destroy", destroy);
  } catch (error) {
    interrupted.throwIfAborted();
    const reason = error instanceof Error ? error.message : String(error);
    tally.failures.push({ ...place, step, reason });
    say(`${title}: ${step} FAILED: ${reason}`);
  } finally {
    const left = await removeLeftovers();
    if (left > 0) say(`${title}: removed ${left} leftovers`);
  }
}
