/** The health checks of one release, which remember how each candidate has behaved. */
import { poll } from "../../system/poll.ts";
import { printNote } from "../../output/printable.ts";
import { pause } from "../../system/run.ts";
import {
  awaitHealthy,
  type CheckedInstance,
  confirmHealthy,
  describeFailure,
  type HealthFailure,
  requiredUptime,
  watchInterval,
} from "../health.ts";
import { instanceState } from "../instances.ts";
import type { Refusal } from "./site.ts";

/** Milliseconds for which candidates serve before the previous containers are given up. */
const watchTime = 5000;

/** A candidate that has failed after its pass must outlive that run by this margin, in milliseconds. */
const probationMargin = 5000;

/** In milliseconds. The longest run that a candidate has to outlive. */
const longestProbation = 60_000;

/** Milliseconds before the first restart of a candidate that has exited. The delay doubles up to the second value. */
const [firstRetryDelay, longestRetryDelay] = [1000, 5000];

export class CandidateChecks {
  /** When the run began that has passed. Keyed by container ID, like the other maps. */
  readonly #passedRuns = new Map<string, number>();
  /** In milliseconds. */
  readonly #probations = new Map<string, number>();
  /** Why it has exited, with its log. */
  readonly #firstExits = new Map<string, string>();
  readonly #retries = new Map<string, { readonly deadline: number; readonly delay: number }>();

  async awaitPass(instance: CheckedInstance, signal: AbortSignal): Promise<Refusal | undefined> {
    const { container } = instance;
    const healthyFor = Math.max(requiredUptime(instance), this.#probations.get(container) ?? 0);
    const failure = await awaitHealthy(instance, { healthyFor, signal });
    if (failure !== undefined) {
      const refusal = await refusalOf(instance, failure);
      if (refusal.hasExited && !this.#firstExits.has(container))
        this.#firstExits.set(container, refusal.reason);
      return refusal;
    }
    // An entrypoint that has exited may skip the rest of its initialization.
    const exit = this.#firstExits.get(container);
    if (this.#firstExits.delete(container))
      printNote(`${instance.id} is healthy now, but its first start has failed. ${exit!}`);
    this.#passedRuns.set(container, (await stateOf(instance)).startedAt);
    return undefined;
  }

  async recheck(instance: CheckedInstance): Promise<Refusal | undefined> {
    const startedAt = this.#passedRuns.get(instance.container)!;
    const failure = await confirmHealthy(instance, startedAt);
    if (failure === undefined) return undefined;
    // Otherwise a version that always exits after a while would pass again, and exit after the switch.
    const lasted = failure.hasExited ? (await stateOf(instance)).finishedAt - startedAt : 0;
    const probation = Math.min(Math.max(lasted, 0), longestProbation) + probationMargin;
    this.#probations.set(instance.container, probation);
    return await refusalOf(instance, failure);
  }

  async awaitRetry(instance: CheckedInstance, signal: AbortSignal): Promise<boolean> {
    const { container, group, id, startTimeout } = instance;
    if (!this.#retries.has(container)) {
      printNote(
        `groups.${group}.app: the instance ${id} has exited, perhaps because another app is not ready yet. It is restarted ` +
          `for up to ${startTimeout} s, which startTimeout allows.`,
      );
    }
    const { deadline = Date.now() + startTimeout * 1000, delay = firstRetryDelay } =
      this.#retries.get(container) ?? {};
    this.#retries.set(container, { deadline, delay: Math.min(delay * 2, longestRetryDelay) });
    if (Date.now() >= deadline) return false;
    // The timer would throw an error of its own instead of the signal's reason.
    await pause(Math.min(delay, deadline - Date.now()), undefined, { signal }).catch(
      () => undefined,
    );
    signal.throwIfAborted();
    return true;
  }

  async watch(instances: readonly CheckedInstance[]): Promise<Refusal[]> {
    // The switch changes nothing for workers, which have proven themselves for their `minUptime`.
    if (instances.every(({ check }) => check === undefined)) return [];
    const recheckAll = async () => {
      await pause(watchInterval);
      const results = await Promise.all(instances.map((instance) => this.recheck(instance)));
      return results.filter((refusal) => refusal !== undefined);
    };
    return await poll(recheckAll, {
      until: ({ length }) => length > 0,
      timeout: watchTime,
      interval: 0,
    });
  }
}

function stateOf({ container, engine }: CheckedInstance) {
  return instanceState(engine, container);
}

async function refusalOf(instance: CheckedInstance, failure: HealthFailure): Promise<Refusal> {
  return { hasExited: failure.hasExited, reason: await describeFailure(instance, failure) };
}
