/**
 * An `up` is one release: the balancers switch all apps to their new containers together, or the release is
 * rolled back.
 *
 * Pulumi creates the new containers beside the old ones without starting them, and deletes the old ones at the end of
 * the `up`. This module does the steps in between: the candidates start, the balancers switch while all of them are
 * healthy, and the old containers stop once the new ones have served. Two containers that claim the same resource, such
 * as a volume, never run at the same time.
 *
 * An app that takes over data is the exception. Its new version may have upgraded or initialized the data, so it is never
 * rolled back once it is healthy, or once another image has started on the data.
 */
import { byUsage, ownCommand } from "../../output/advice.ts";
import { type Outcome, refusalError, rollbackError } from "./outcome.ts";
import { idsOf, Progress, runAll } from "./progress.ts";
import type { ReleasedApp, Site } from "./site.ts";
import { Startup } from "./startup.ts";

/**
 * @param signal rolls the release back, unless all new instances have passed their health checks by then.
 * @throws Error with the reason of each instance that was not accepted, and with what is serving or down after the
 * rollback.
 */
export async function release(
  apps: readonly ReleasedApp[],
  site: Site,
  signal: AbortSignal,
): Promise<void> {
  await new Release(new Progress(apps, await site.containers()), site, signal).run();
}

class Release {
  readonly #progress: Progress;
  readonly #site: Site;
  readonly #signal: AbortSignal;
  #hasSwitched = false;
  /** The candidates that have served their first requests without a failure. */
  #watched: readonly string[] = [];

  constructor(progress: Progress, site: Site, signal: AbortSignal) {
    this.#progress = progress;
    this.#site = site;
    this.#signal = signal;
  }

  async run(): Promise<void> {
    const [progress, site] = [this.#progress, this.#site];
    const { apps, declared } = progress;
    // Before anything starts: Docker must not restart a candidate that exits.
    await site.setReleased(progress.fallback());
    try {
      await new Startup(progress, site, this.#signal).run();
      await this.#switchOver();
      await this.#watchFirstRequests();
    } catch (error) {
      const isInterrupted = this.#signal.aborted && error === this.#signal.reason;
      throw rollbackError(error, isInterrupted, await this.#rollBack());
    }
    await site.record(apps.map(({ group }) => group));
    await site.setReleased(declared);
    await runAll(apps, ({ group, instances }) => site.route(group, idsOf(instances), []));
    await runAll(idsOf(progress.outgoing), async (id) => {
      await site.drain(id);
      await site.stop(id);
    });
    await this.#refuseLateExits();
  }

  async #switchOver(): Promise<void> {
    const progress = this.#progress;
    // Without the conflicting ones: after a restart of the host, Docker must not start two containers on the same data.
    const conflicting = progress.declared.flatMap((id) => progress.conflictsOf(id));
    const nonConflicting = progress.fallback().filter((id) => !conflicting.includes(id));
    await this.#site.setReleased([...new Set([...progress.declared, ...nonConflicting])]);
    await this.#site.switchOver();
    this.#hasSwitched = true;
  }

  /** A version may pass its health check and fail at its first requests. Until then the previous one can take over. */
  async #watchFirstRequests(): Promise<void> {
    const progress = this.#progress;
    const fallback = progress.fallback();
    const revocable = progress.declared.filter((id) => !fallback.includes(id));
    const hasPrevious = idsOf(progress.outgoing).some((id) => fallback.includes(id));
    if (revocable.length === 0 || !hasPrevious) return;
    const watching = this.#site.watch(revocable);
    // If the watch itself fails, the rollback switches back.
    const isRefused = watching.then(
      ({ length }) => length > 0,
      () => false,
    );
    await this.#site.switchBack(isRefused);
    const refusals = await watching;
    if (refusals.length > 0) {
      this.#hasSwitched = false;
      throw refusalError(refusals, [
        "Traffic had already switched to the new version, so requests may have failed until it was switched back.",
      ]);
    }
    this.#watched = revocable;
  }

  /** Docker restarts a released instance, so one that keeps exiting may look healthy at the end of the `up`. */
  async #refuseLateExits(): Promise<void> {
    const results = await Promise.all(this.#watched.map((id) => this.#site.recheck(id)));
    const exits = results.flatMap((refusal) => (refusal?.hasExited ? [refusal] : []));
    if (exits.length === 0) return;
    // A `SerfCluster` has no such command.
    const alternative = byUsage(`; ${ownCommand("rollback")} returns to the previous image`, "");
    throw refusalError(exits, [
      "It was too late to switch back, so the new version is released, and Docker restarts it. Fix the setting or the app, and " +
        `run \`up\` again${alternative}.`,
    ]);
  }

  async #rollBack(): Promise<Outcome> {
    const [progress, site] = [this.#progress, this.#site];
    const fallback = progress.fallback();
    // These are left running: nothing can take their place, and they may be in the middle of an upgrade.
    const irreversible = progress.declared.filter((id) => progress.isIrreversible(id));
    const rejected = progress.all.filter((id) => ![...fallback, ...irreversible].includes(id));
    const groupsOf = (ids: readonly string[]) => [
      ...new Set(ids.map((id) => progress.groupOf(id))),
    ];
    const kept = progress.keptGroups();
    const unfinished = groupsOf(irreversible).filter((group) => !kept.includes(group));
    const stopped = groupsOf(fallback.filter((id) => progress.displaced.has(id)));
    try {
      // First, so that the balancers never point to containers that Docker would not restart.
      if (this.#hasSwitched) await site.switchBack(Promise.resolve(true));
      await site.setReleased(fallback);
      // A group's proxy that has failed must not keep the previous containers from starting.
      const routing = progress.apps.map(({ group }) =>
        site.route(group, progress.fallbackOf(group), []),
      );
      await Promise.allSettled(routing);
      await runAll(rejected, async (id) => {
        if (progress.passed.has(id) && progress.conflictsOf(id).length === 0) await site.drain(id);
        await site.stop(id);
      });
      await site.restoreFiles(rejected);
      await runAll(fallback, (id) => site.start(id));
      await Promise.all(routing);
      const unhealthy = await site.findUnhealthy(fallback);
      const isPrevious = (id: string) => ![...kept, ...unfinished].includes(progress.groupOf(id));
      const [hasPrevious, exposed] = [fallback.some(isPrevious), progress.exposedVersions()];
      return { kept, unfinished, stopped, unhealthy, hasPrevious, exposed };
    } catch (error) {
      return { kept, unfinished, stopped, error: error as Error };
    }
  }
}
