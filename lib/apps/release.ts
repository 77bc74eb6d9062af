/**
 * An `up` is one release: the containers of all apps change over at the same moment, or everything is as before.
 *
 * Pulumi makes the new containers beside the old ones without starting them, and deletes the old ones at its end. What lies
 * between is here: new ones start on trial, the balancers change over once all of them answer, and the old ones end after
 * their last request. Two containers that claim the same, such as a volume, never run at the same time.
 */

export interface AppContainer {
  /** Its ID on the engine. */
  readonly container: string;
  readonly isRunning: boolean;
  /** Whether a release has taken it over. The engine then starts it again when it ends, or after a restart of the host. */
  readonly isReleased: boolean;
  /** What only one running container may have, such as its volumes. */
  readonly claims: readonly string[];
}

export interface ReleasedApp {
  readonly group: string;
  readonly instances: readonly Pick<AppContainer, "container">[];
  /** The groups whose apps must answer before it starts, without a circle. Default: none. */
  readonly after?: readonly string[] | undefined;
  /** How many instances that end before their successors start may be down at once. Default: one after the other. */
  readonly atOnce?: number | undefined;
}

/** Why an instance was not accepted. */
export interface Refusal {
  /** A sentence, or several. */
  readonly reason: string;
  /** Whether it ended by itself. It may have needed another one that did not answer yet. */
  readonly hasEnded: boolean;
}

/** What a release changes: the containers, by their IDs, and the balancers in front of them. */
export interface Site {
  /** Every container of the stack's apps. */
  containers(): Promise<readonly AppContainer[]>;
  /** Runs what an app needs once before its first instance of a version starts, and throws if that fails. */
  prepare(group: string): Promise<void>;
  start(container: string): Promise<void>;
  /** Lets it end in its own time. */
  stop(container: string): Promise<void>;
  /** Makes these the released containers, and all others not, in one step; see {@link AppContainer}. */
  setReleased(containers: readonly string[]): Promise<void>;
  /**
   * Waits until a running instance passes its health check, unless it is released and was not started anew.
   *
   * @throws as soon as the signal aborts.
   */
  tryOut(container: string, signal: AbortSignal): Promise<Refusal | undefined>;
  /** Sends all requests to the released instances from now on, those of all apps from the same moment. */
  changeOver(): Promise<void>;
  /** Waits until the balancers have no request left at a container, for as long as its app allows. */
  drain(container: string): Promise<void>;
}

/**
 * @param signal rolls the release back, unless all new instances have passed their health checks by then.
 * @throws Error with the reason of each instance that was not accepted; everything is then as it was before.
 */
export async function release(
  apps: readonly ReleasedApp[],
  site: Site,
  signal: AbortSignal,
): Promise<void> {
  const before = await site.containers();
  const found = new Map(before.map((one) => [one.container, one]));
  const appOf = new Map(
    apps.flatMap((app) => app.instances.map(({ container }) => [container, app] as const)),
  );
  const all = [...appOf.keys()];
  const former = before.filter(({ container }) => !appOf.has(container));
  const isNew = (container: string) => {
    const one = found.get(container);
    return !one?.isRunning || !one.isReleased;
  };
  const rivalsOf = (container: string) =>
    idsOf(former.filter((one) => haveSameClaim(one, found.get(container))));
  const previous = idsOf(before.filter(({ isReleased }) => isReleased));
  const trials = all.filter(isNew);
  const rivals = [...new Set(trials.flatMap(rivalsOf))];
  const preparations = new Map<ReleasedApp, Promise<void>>();
  const prepare = async (app: ReleasedApp) => {
    if (app.instances.some(({ container }) => found.get(container)?.isReleased)) return;
    signal.throwIfAborted();
    const preparation = preparations.get(app) ?? site.prepare(app.group);
    preparations.set(app, preparation);
    await preparation;
  };
  const tryOut = async (container: string) => {
    if (isNew(container)) {
      await prepare(appOf.get(container)!);
      signal.throwIfAborted();
      await site.start(container);
    }
    return await site.tryOut(container, signal);
  };

  // Before anything starts: Docker must not restart a candidate that exits.
  await site.setReleased(previous);
  try {
    for (let waiting = all; waiting.length > 0;) {
      const missing = new Set(waiting.map((one) => appOf.get(one)!.group));
      const ready = waiting.filter(
        (one) => !appOf.get(one)!.after?.some((group) => missing.has(group)),
      );
      // What can fail without the end of anything comes first.
      const beside = ready.filter((one) => !isNew(one) || rivalsOf(one).length === 0);
      const done = beside.length > 0 ? await tryAll(beside, tryOut) : await succeed(ready);
      waiting = waiting.filter((one) => !done.includes(one));
    }
    // Without the conflicting ones: after a restart of the host, Docker must not start two containers on the same data.
    await site.setReleased([...all, ...previous.filter((one) => !rivals.includes(one))]);
    await site.changeOver();
  } catch (error) {
    const isInterrupted = signal.aborted && error === signal.reason;
    await rollBack(error);
    if (!isInterrupted) throw error;
    throw new Error(
      "The release was interrupted and has been rolled back: the previous containers are running, and the new ones are " +
        "stopped. Run `up` again to release them.",
      { cause: error },
    );
  }
  const ending = idsOf(former.filter(({ isRunning, isReleased }) => isRunning || isReleased));
  await site.setReleased(all);
  await each(ending, async (one) => {
    await site.drain(one);
    await site.stop(one);
  });

  /** Lets new instances take the place of those that have to end first, and returns them. */
  async function succeed(successors: readonly string[]): Promise<readonly string[]> {
    await each(apps, async (app) => {
      const own = idsOf(app.instances).filter((one) => successors.includes(one));
      if (own.length > 0) await prepare(app);
      for (const batch of inBatches(own, app.atOnce ?? 1)) {
        signal.throwIfAborted();
        await each(batch.flatMap(rivalsOf), (one) => site.stop(one));
        for (let waiting = batch; waiting.length > 0;) {
          const done = await tryAll(waiting, tryOut);
          waiting = waiting.filter((one) => !done.includes(one));
        }
      }
    });
    return successors;
  }

  /** @throws Error that says what is down. */
  async function rollBack(cause: unknown): Promise<void> {
    const others = idsOf(before.filter(({ isReleased }) => !isReleased));
    try {
      await site.setReleased(previous);
      await each(others, (one) => site.stop(one));
      await each(previous, (one) => site.start(one));
    } catch (error) {
      const stopped = apps.filter(({ instances }) =>
        idsOf(instances).some((one) => trials.includes(one) && rivalsOf(one).length > 0),
      );
      const groups = stopped.map(({ group }) => group).join(", ");
      throw new Error(
        `The release could not be rolled back: ${(error as Error).message}\n` +
          (groups === "" ? "" : `These apps may be down: ${groups}. `) +
          "`npm run status` shows what runs. Fix the error, and run `up` again.\n" +
          `The release was stopped by: ${(cause as Error).message}`,
        { cause: error },
      );
    }
  }
}

/**
 * Starts new instances, and returns those that answer. One that ended may have needed another, such as its database: it is
 * to be started again as long as others have answered meanwhile.
 */
async function tryAll(
  instances: readonly string[],
  tryOut: (container: string) => Promise<Refusal | undefined>,
): Promise<readonly string[]> {
  const refusals = new Map<string, Refusal>();
  await each(instances, async (one) => {
    const refusal = await tryOut(one);
    if (refusal !== undefined) refusals.set(one, refusal);
  });
  const isHopeless = refusals.size === instances.length;
  if (refusals.size > 0 && (isHopeless || [...refusals.values()].some((one) => !one.hasEnded))) {
    throw new Error([...refusals.values()].map(({ reason }) => reason).join("\n"));
  }
  return instances.filter((one) => !refusals.has(one));
}

/** Waits until all work has ended, also if some has failed: what goes on could not be undone. */
async function each<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  const results = await Promise.allSettled(items.map(work));
  const failed = results.find((one) => one.status === "rejected");
  if (failed !== undefined) throw failed.reason;
}

function idsOf(containers: readonly Pick<AppContainer, "container">[]): string[] {
  return containers.map(({ container }) => container);
}

function haveSameClaim(one: AppContainer, other: AppContainer | undefined): boolean {
  return one.claims.some((claim) => other?.claims.includes(claim));
}

/** The first item alone, and the others in order with at most `size` together. */
export function inBatches<T>(items: readonly T[], size: number): (readonly T[])[] {
  const [first, ...others] = items;
  if (first === undefined) return [];
  const count = Math.ceil(others.length / size);
  const rest = Array.from({ length: count }, (_, index) =>
    others.slice(index * size, (index + 1) * size),
  );
  return [[first], ...rest];
}
