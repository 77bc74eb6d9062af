/**
 * The first part of a release: starts the candidates in rounds, until all of them are healthy at the same time.
 *
 * A pass does not last. A candidate may fail while others start, by its own fault or because its database is being
 * replaced. So before each round, and after the last one, those that have passed are checked again.
 */
import { refusalError } from "./outcome.ts";
import { idsOf, type Progress, runAll } from "./progress.ts";
import type { Refusal, ReleasedApp, Site } from "./site.ts";

export class Startup {
  readonly #progress: Progress;
  readonly #site: Site;
  readonly #signal: AbortSignal;
  readonly #preparations = new Map<ReleasedApp, Promise<void>>();
  /** The refusals of the current round, by container. */
  readonly #refusals = new Map<string, Refusal>();
  /** Whether an instance has become healthy in the current round. */
  #hasAdvanced = false;
  /** For each candidate that has failed after its pass: how many instances had passed by then. */
  readonly #relapses = new Map<string, number>();

  constructor(progress: Progress, site: Site, signal: AbortSignal) {
    this.#progress = progress;
    this.#site = site;
    this.#signal = signal;
  }

  /** @throws Error with the reason of each instance that was not accepted. */
  async run(): Promise<void> {
    const { apps, declared } = this.#progress;
    await runAll(apps, (app) => this.#route(app));
    while (this.#startable().length > 0) {
      this.#refusals.clear();
      this.#hasAdvanced = false;
      await this.#startRound();
      if (!(await this.#mayContinue())) {
        throw refusalError([...this.#refusals.values()], this.#orderAdvice());
      }
      await this.#recheck(declared);
    }
  }

  /** The instances that are not healthy, and wait for no other app. */
  #startable(): string[] {
    const progress = this.#progress;
    const waiting = progress.declared.filter((id) => !progress.healthy.has(id));
    const unready = new Set(waiting.map((id) => progress.appOf(id).group));
    return waiting.filter((id) => !progress.appOf(id).after?.some((group) => unready.has(group)));
  }

  /** Ends downtime first. Then starts the candidates that can fail without any, and the others last. */
  async #startRound(): Promise<void> {
    const progress = this.#progress;
    const startable = this.#startable();
    const down = startable.filter((id) => this.#isDown(id));
    const harmless = startable.filter((id) => progress.conflictsOf(id).length === 0);
    if (down.length > 0) await this.#tryAll(down);
    else if (harmless.length > 0) await this.#tryAll(harmless);
    else await runAll(progress.apps, (app) => this.#replaceInBatches(app, startable));
  }

  /** Whether the containers that a candidate succeeds have been stopped. */
  #isDown(id: string): boolean {
    const conflicting = this.#progress.conflictsOf(id);
    return conflicting.length > 0 && conflicting.every((id) => this.#progress.displaced.has(id));
  }

  /** Whether a candidate has yet to stop the containers that it succeeds. */
  #hasToReplace(id: string): boolean {
    return this.#progress.conflictsOf(id).length > 0 && !this.#isDown(id);
  }

  /** A new app that has exited may need the new version of a database, which is replaced only after that app is healthy. */
  #orderAdvice(): string[] {
    const progress = this.#progress;
    const exited = [...this.#refusals].filter(([, { hasExited }]) => hasExited);
    const apps = new Set(exited.map(([id]) => progress.appOf(id)));
    const unreplaced = this.#startable()
      .filter((id) => this.#hasToReplace(id) && !apps.has(progress.appOf(id)))
      .map((id) => progress.groupOf(id));
    if (unreplaced.length === 0) return [];
    const newApps = [...apps].filter((app) => progress.isNew(app));
    return newApps.map(
      ({ group }) =>
        `If ${group} needs the new version of ${[...new Set(unreplaced)].join(" or ")}, add that group to ` +
        `groups.${group}.app.after: an app that stops first is otherwise replaced last.`,
    );
  }

  /** Replaces the containers that have to stop before an app's candidates can start, until a candidate fails. */
  async #replaceInBatches(app: ReleasedApp, startable: readonly string[]): Promise<void> {
    const progress = this.#progress;
    const instances = idsOf(app.instances);
    const candidates = instances.filter((id) => startable.includes(id) && this.#hasToReplace(id));
    if (candidates.length === 0) return;
    // Those that a failed release has left unhealthy go first.
    candidates.sort(
      (a, b) => Number(progress.isIrreversible(b)) - Number(progress.isIrreversible(a)),
    );
    await this.#prepare(app);
    const replaced: string[] = [];
    for (const batch of inBatches(candidates, app.atOnce ?? 1)) {
      await this.#recheck(replaced);
      if (!replaced.every((id) => progress.healthy.has(id))) return;
      this.#signal.throwIfAborted();
      const conflicting = batch.flatMap((id) => progress.conflictsOf(id));
      for (const id of conflicting) progress.displaced.add(id);
      await this.#route(app);
      await runAll(conflicting, (id) => this.#site.stop(id));
      await this.#tryAll(batch);
      replaced.push(...batch);
    }
  }

  async #tryAll(instances: readonly string[]): Promise<void> {
    const progress = this.#progress;
    await runAll(instances, async (id) => {
      const app = progress.appOf(id);
      if (progress.isCandidate(id)) {
        await this.#prepare(app);
        this.#signal.throwIfAborted();
        // First, so that neither Docker nor the next release starts them if this process is killed.
        if (progress.supersedePredecessors(id)) await this.#site.setReleased(progress.fallback());
        progress.started.add(id);
        await this.#site.start(id, idsOf(progress.replacedBy(id)));
      }
      const refusal = await this.#site.checkCandidates(id, this.#signal);
      if (refusal !== undefined) {
        this.#refusals.set(id, refusal);
        return;
      }
      progress.passed.add(id);
      progress.healthy.add(id);
      this.#hasAdvanced = true;
      await this.#route(app);
      if (progress.isIrreversible(id)) await this.#site.setReleased(progress.fallback());
      await this.#keepIfDue(app);
    });
  }

  async #keepIfDue(app: ReleasedApp): Promise<void> {
    const progress = this.#progress;
    if (progress.kept.has(app) || !progress.isHealthy(app)) return;
    if (!progress.takesOverData(app) && !progress.initializesData(app)) return;
    progress.kept.add(app);
    const groups = progress.keptGroups();
    await this.#site.setReleased(progress.fallback());
    await this.#site.record(groups);
  }

  /**
   * Whether the candidates that this round has refused get another try. One that exits may depend on another app, such
   * as its database, so it does as long as something else can change the outcome.
   */
  async #mayContinue(): Promise<boolean> {
    if ([...this.#refusals.values()].some(({ hasExited }) => !hasExited)) return false;
    if (this.#hasAdvanced) return true;
    const exited = [...this.#refusals.keys()];
    if (!exited.every((id) => this.#mayAwaitAnotherApp(id))) return false;
    const retries = exited.map((id) => this.#site.awaitRetry(id, this.#signal));
    return (await Promise.all(retries)).every(Boolean);
  }

  /**
   * A database can look healthy while it initializes or upgrades its data, above all if it has no health check. An app
   * that is down meanwhile does not wait for an upgrade, if its previous version can start again at once.
   */
  #mayAwaitAnotherApp(id: string): boolean {
    const progress = this.#progress;
    const others = progress.apps.filter(
      (app) => app !== progress.appOf(id) && progress.isHealthy(app),
    );
    const mayWait = !this.#isDown(id) || progress.isIrreversible(id);
    return others.some((app) => progress.isNew(app) || (progress.kept.has(app) && mayWait));
  }

  /**
   * Takes the candidates that have failed since their pass out of their group's name, and leaves them to another round.
   *
   * @throws Error if one has failed again, although no other instance has started since.
   */
  async #recheck(instances: readonly string[]): Promise<void> {
    const progress = this.#progress;
    const candidates = instances.filter(
      (id) => progress.healthy.has(id) && progress.isCandidate(id),
    );
    await runAll(candidates, async (id) => {
      const refusal = await this.#site.recheck(id);
      if (refusal === undefined) return;
      if (this.#relapses.get(id) === progress.passed.size) throw refusalError([refusal]);
      this.#relapses.set(id, progress.passed.size);
      progress.healthy.delete(id);
      await this.#route(progress.appOf(id));
    });
  }

  async #prepare(app: ReleasedApp): Promise<void> {
    if (this.#progress.isVersionReleased(app)) return;
    this.#signal.throwIfAborted();
    const preparation = this.#preparations.get(app) ?? this.#site.prepare(app.group);
    this.#preparations.set(app, preparation);
    if (app.release !== undefined) this.#progress.migrated.add(app);
    await preparation;
  }

  #route(app: ReleasedApp): Promise<void> {
    return this.#site.route(app.group, ...this.#progress.routeOf(app));
  }
}

/** The first item alone, and the others in order with at most `size` together. */
export function inBatches<T>(items: readonly T[], size: number): (readonly T[])[] {
  return [...Map.groupBy(items, (_, index) => Math.ceil(index / size)).values()];
}
