/**
 * An `up` is one release: the balancers switch all apps to their new containers together, or the release is
 * rolled back.
 *
 * Pulumi creates the new containers beside the old ones without starting them, and deletes the old ones at the end of
 * the `up`. This module does the steps in between: the candidates start, the balancers switch once all of them are
 * healthy, and the old containers stop after their last request. Two containers that claim the same resource, such as a
 * volume, never run at the same time.
 *
 * An app with volumes is the exception. Its new version may have upgraded the data, so once it is healthy it is never
 * rolled back.
 */
import { type Outcome, rollbackError } from "./releaseOutcome.ts";

export interface AppContainer {
  /** Its ID on the engine. */
  readonly container: string;
  readonly group: string;
  readonly isRunning: boolean;
  /** Whether a release has accepted the container. Docker then restarts it after an exit or a host reboot. */
  readonly isReleased: boolean;
  /** The volumes that only one running container may have. */
  readonly volumes: readonly string[];
  /** Other resources that only one running container may have. */
  readonly claims: readonly string[];
}

export interface ReleasedApp {
  readonly group: string;
  readonly instances: readonly Pick<AppContainer, "container">[];
  /** The groups whose apps must be healthy before this app starts. Must not form a cycle. Default: none. */
  readonly after?: readonly string[] | undefined;
  /** How many instances that stop before their successors start may be down at once. Default: one after the other. */
  readonly atOnce?: number | undefined;
}

/** Why an instance was not accepted. */
export interface Refusal {
  /** One or more sentences. */
  readonly reason: string;
  /** Whether the instance exited by itself. It may depend on another instance that was not ready yet. */
  readonly hasExited: boolean;
}

/** What a release changes: the containers, by ID, and the routing to them. Calls take effect in order. */
export interface Site {
  /** Every container of the stack's apps. */
  containers(): Promise<readonly AppContainer[]>;
  /** Runs an app's `release` command before the first instance of a version starts. Throws if the command fails. */
  prepare(group: string): Promise<void>;
  /** Before a candidate starts, its staged files are copied into its volumes. */
  start(container: string): Promise<void>;
  /** Stops a container gracefully, within its own stop timeout. */
  stop(container: string): Promise<void>;
  /** Restores the files in volumes that these stopped candidates have replaced. */
  restoreFiles(candidates: readonly string[]): Promise<void>;
  /** Marks exactly these containers as released, in one step; see {@link AppContainer}. */
  setReleased(containers: readonly string[]): Promise<void>;
  /** Records, for rollbacks and later releases, that these groups have their declared version. */
  record(groups: readonly string[]): Promise<void>;
  /**
   * Waits until a running instance passes its health check, unless it is released and was already running.
   *
   * @throws as soon as the signal aborts.
   */
  checkCandidates(container: string, signal: AbortSignal): Promise<Refusal | undefined>;
  /** Waits for the health checks of released containers, and says what is wrong with those that fail. */
  findUnhealthy(containers: readonly string[]): Promise<readonly string[]>;
  /** Routes a group's name to these containers, or to the standby containers while none of these is running. */
  route(group: string, containers: readonly string[], standby: readonly string[]): Promise<void>;
  /** Switches the balancers to the declared instances, for all apps together. */
  switchOver(): Promise<void>;
  /** Waits until a container has finished its requests, up to its app's stop timeout. */
  drain(container: string): Promise<void>;
}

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
  await new Release(apps, await site.containers(), site, signal).run();
}

class Release {
  readonly #apps: readonly ReleasedApp[];
  readonly #site: Site;
  readonly #signal: AbortSignal;
  /** As the containers were when the release began. */
  readonly #found: ReadonlyMap<string, AppContainer>;
  /** By the IDs of the declared containers. */
  readonly #appOf: ReadonlyMap<string, ReleasedApp>;
  readonly #preparations = new Map<ReleasedApp, Promise<void>>();
  readonly #passed = new Set<string>();
  /** The previous containers that were stopped to make way for a successor. */
  readonly #displaced = new Set<string>();
  /** The apps with volumes whose new version is healthy. */
  readonly #kept: ReleasedApp[] = [];

  constructor(
    apps: readonly ReleasedApp[],
    containers: readonly AppContainer[],
    site: Site,
    signal: AbortSignal,
  ) {
    this.#apps = apps;
    this.#site = site;
    this.#signal = signal;
    this.#found = new Map(containers.map((found) => [found.container, found]));
    this.#appOf = new Map(apps.flatMap((app) => idsOf(app.instances).map((id) => [id, app])));
  }

  async run(): Promise<void> {
    const site = this.#site;
    const declared = [...this.#appOf.keys()];
    // Before anything starts: Docker must not restart a candidate that exits.
    await site.setReleased(this.#fallback());
    try {
      await runAll(this.#apps, (app) => this.#route(app));
      await this.#startInOrder(declared);
      // Without the conflicting ones: after a restart of the host, Docker must not start two containers on the same
      // data.
      const conflicting = declared.flatMap((id) => this.#conflictsOf(id));
      const nonConflicting = this.#fallback().filter((id) => !conflicting.includes(id));
      await site.setReleased([...new Set([...declared, ...nonConflicting])]);
      await site.switchOver();
    } catch (error) {
      const isInterrupted = this.#signal.aborted && error === this.#signal.reason;
      throw rollbackError(error, isInterrupted, await this.#rollBack());
    }
    await site.record(this.#apps.map(({ group }) => group));
    await site.setReleased(declared);
    await runAll(this.#apps, ({ group, instances }) => site.route(group, idsOf(instances), []));
    const previous = this.#undeclared().filter((found) => found.isRunning || found.isReleased);
    await runAll(idsOf(previous), async (id) => {
      await site.drain(id);
      await site.stop(id);
    });
  }

  async #startInOrder(declared: readonly string[]): Promise<void> {
    for (let waiting = declared; waiting.length > 0;) {
      const unready = new Set(waiting.map((id) => this.#appOf.get(id)!.group));
      const startable = waiting.filter(
        (id) => !this.#appOf.get(id)!.after?.some((group) => unready.has(group)),
      );
      // Start with the candidates that can fail without any downtime.
      const nonConflicting = startable.filter((id) => this.#conflictsOf(id).length === 0);
      if (nonConflicting.length > 0) await this.#tryAll(nonConflicting);
      else await runAll(this.#apps, (app) => this.#replaceInBatches(app, startable));
      waiting = waiting.filter((id) => !this.#passed.has(id));
    }
  }

  /** Replaces the containers that have to stop before an app's candidates can start. */
  async #replaceInBatches(app: ReleasedApp, candidates: readonly string[]): Promise<void> {
    const appCandidates = idsOf(app.instances).filter((id) => candidates.includes(id));
    if (appCandidates.length === 0) return;
    await this.#prepare(app);
    for (const batch of inBatches(appCandidates, app.atOnce ?? 1)) {
      this.#signal.throwIfAborted();
      const conflicting = batch.flatMap((id) => this.#conflictsOf(id));
      for (const id of conflicting) this.#displaced.add(id);
      await this.#route(app);
      await runAll(conflicting, (id) => this.#site.stop(id));
      for (let waiting = batch; waiting.length > 0;) {
        await this.#tryAll(waiting);
        waiting = waiting.filter((id) => !this.#passed.has(id));
      }
    }
    if (!appCandidates.some((id) => this.#hasTakenOverData(id))) return;
    this.#kept.push(app);
    await this.#site.setReleased(this.#fallback());
    await this.#site.record(this.#kept.map(({ group }) => group));
  }

  /**
   * Starts candidates. A candidate that exits may depend on another, such as its database, so it is left for a retry as
   * long as other candidates have become healthy meanwhile.
   */
  async #tryAll(instances: readonly string[]): Promise<void> {
    const rejections: Refusal[] = [];
    await runAll(instances, async (id) => {
      const app = this.#appOf.get(id)!;
      if (this.#isCandidate(id)) {
        await this.#prepare(app);
        this.#signal.throwIfAborted();
        await this.#site.start(id);
      }
      const rejection = await this.#site.checkCandidates(id, this.#signal);
      if (rejection !== undefined) return void rejections.push(rejection);
      this.#passed.add(id);
      await this.#route(app);
    });
    if (rejections.length === instances.length || rejections.some(({ hasExited }) => !hasExited)) {
      throw new Error(rejections.map(({ reason }) => reason).join("\n"));
    }
  }

  async #prepare(app: ReleasedApp): Promise<void> {
    if (idsOf(app.instances).some((id) => this.#found.get(id)?.isReleased)) return;
    this.#signal.throwIfAborted();
    const preparation = this.#preparations.get(app) ?? this.#site.prepare(app.group);
    this.#preparations.set(app, preparation);
    await preparation;
  }

  /**
   * A candidate joins its group's name when it is healthy. The previous containers leave it when all candidates are,
   * but stay on standby: if the host restarts now, Docker starts only them.
   */
  async #route({ group, instances }: ReleasedApp): Promise<void> {
    const passed = idsOf(instances).filter((id) => this.#passed.has(id));
    const previous = this.#fallbackOf(group).filter((id) => !passed.includes(id));
    const hasLeft = (id: string) => passed.length === instances.length || this.#displaced.has(id);
    const serving = [...previous.filter((id) => !hasLeft(id)), ...passed];
    await this.#site.route(group, serving, previous.filter(hasLeft));
  }

  async #rollBack(): Promise<Outcome> {
    const site = this.#site;
    const fallback = this.#fallback();
    const rejected = [...this.#found.keys()].filter((id) => !fallback.includes(id));
    const kept = this.#kept.map(({ group }) => group);
    try {
      await site.setReleased(fallback);
      // A group's proxy that has failed must not keep the previous containers from starting.
      const routing = this.#apps.map(({ group }) => site.route(group, this.#fallbackOf(group), []));
      await Promise.allSettled(routing);
      await runAll(rejected, async (id) => {
        if (this.#passed.has(id) && this.#conflictsOf(id).length === 0) await site.drain(id);
        await site.stop(id);
      });
      await site.restoreFiles(rejected);
      await runAll(fallback, (id) => site.start(id));
      await Promise.all(routing);
      const unhealthy = await site.findUnhealthy(fallback);
      const isPrevious = (id: string) => !kept.includes(this.#found.get(id)!.group);
      return { kept, unhealthy, hasPrevious: fallback.some(isPrevious) };
    } catch (error) {
      const stopped = [...this.#displaced].map((id) => this.#found.get(id)!.group);
      const atRisk = [...new Set(stopped)].filter((group) => !kept.includes(group));
      return { kept, error: error as Error, atRisk };
    }
  }

  /** The containers that run after a rollback. */
  #fallback(): string[] {
    const kept = this.#kept.flatMap(({ instances }) => idsOf(instances));
    const replaced = kept.flatMap((id) => this.#conflictsOf(id));
    const released = idsOf([...this.#found.values()].filter(({ isReleased }) => isReleased));
    return [...new Set([...released.filter((id) => !replaced.includes(id)), ...kept])];
  }

  #fallbackOf(group: string): string[] {
    return this.#fallback().filter((id) => this.#found.get(id)!.group === group);
  }

  #undeclared(): AppContainer[] {
    return [...this.#found.values()].filter(({ container }) => !this.#appOf.has(container));
  }

  #isCandidate(id: string): boolean {
    const found = this.#found.get(id);
    return !found?.isRunning || !found.isReleased;
  }

  /** The containers that have to stop before a declared one starts. */
  #conflictsOf(id: string): string[] {
    const candidate = this.#found.get(id);
    if (candidate === undefined || !this.#isCandidate(id)) return [];
    const conflicts = ({ volumes, claims }: AppContainer) =>
      overlap(volumes, candidate.volumes) || overlap(claims, candidate.claims);
    return idsOf(this.#undeclared().filter(conflicts));
  }

  #hasTakenOverData(id: string): boolean {
    const { volumes } = this.#found.get(id)!;
    return this.#undeclared().some((other) => other.isReleased && overlap(other.volumes, volumes));
  }
}

/** Waits for all work to finish, even after a failure: work that is still running could not be undone. */
async function runAll<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  const results = await Promise.allSettled(items.map(work));
  const failed = results.find((result) => result.status === "rejected");
  if (failed !== undefined) throw failed.reason;
}

function idsOf(containers: readonly Pick<AppContainer, "container">[]): string[] {
  return containers.map(({ container }) => container);
}

function overlap(names: readonly string[], others: readonly string[]): boolean {
  return names.some((name) => others.includes(name));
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
