/** How far a release has come, and what follows from that for each container. Changes nothing outside. */
import { isAtOrBelow } from "../../settings/values/paths.ts";
import { mapParallel } from "../../system/run.ts";
import type { ExposedVersion } from "./outcome.ts";
import type { AppContainer, ReleasedApp } from "./site.ts";

export class Progress {
  readonly apps: readonly ReleasedApp[];
  /** The IDs of all containers of apps. */
  readonly all: readonly string[];
  /** The IDs of the declared containers. */
  readonly declared: readonly string[];
  /** The containers that are no longer declared, but run or would restart. */
  readonly outgoing: readonly AppContainer[];
  /** The apps whose `release` command has run, successfully or not. */
  readonly migrated = new Set<ReleasedApp>();
  /** The candidates that this release has started. */
  readonly started = new Set<string>();
  /** The declared containers that have passed their health check at some time. */
  readonly passed = new Set<string>();
  /** Those of them that have not failed since. */
  readonly healthy = new Set<string>();
  /** The previous containers that were stopped to make way for a successor. */
  readonly displaced = new Set<string>();
  /** The apps that stay at their new version, whatever happens to the release. */
  readonly kept = new Set<ReleasedApp>();
  /** The previous containers that must not start again, since another image may have changed their data. */
  readonly #superseded = new Set<string>();
  /** As the containers were when the release began. */
  readonly #found: ReadonlyMap<string, AppContainer>;
  readonly #released: readonly AppContainer[];
  readonly #appOf: ReadonlyMap<string, ReleasedApp>;

  constructor(apps: readonly ReleasedApp[], containers: readonly AppContainer[]) {
    this.#found = new Map(containers.map((found) => [found.container, found]));
    this.#released = containers.filter(({ isReleased }) => isReleased);
    this.#appOf = new Map(apps.flatMap((app) => idsOf(app.instances).map((id) => [id, app])));
    this.apps = apps;
    this.all = idsOf(containers);
    this.declared = [...this.#appOf.keys()];
    this.outgoing = containers.filter(
      (found) => !this.#appOf.has(found.container) && (found.isRunning || found.isReleased),
    );
  }

  /** @param id a declared container. */
  appOf(id: string): ReleasedApp {
    return this.#appOf.get(id)!;
  }

  groupOf(id: string): string {
    return this.#found.get(id)!.group;
  }

  keptGroups(): string[] {
    return [...this.kept].map(({ group }) => group);
  }

  /** Whether the release has to start a declared container, or to accept it. */
  isCandidate(id: string): boolean {
    const found = this.#found.get(id);
    return !found?.isRunning || !found.isReleased;
  }

  isHealthy({ instances }: ReleasedApp): boolean {
    return idsOf(instances).every((id) => this.healthy.has(id));
  }

  /** Whether an earlier release has accepted the declared version of an app. */
  isVersionReleased({ instances }: ReleasedApp): boolean {
    return idsOf(instances).some((id) => this.#found.get(id)?.isReleased);
  }

  /** Whether no version of an app has been released. */
  isNew({ group }: ReleasedApp): boolean {
    return !this.#released.some((found) => found.group === group);
  }

  /** The containers that have to stop before a declared one starts. */
  conflictsOf(id: string): string[] {
    const candidate = this.#found.get(id);
    if (candidate === undefined || !this.isCandidate(id)) return [];
    return idsOf(this.outgoing.filter((other) => areInConflict(other, candidate)));
  }

  /** Whether an app's candidates take over the data of its previous version, and so may upgrade it. */
  takesOverData(app: ReleasedApp): boolean {
    const isPrevious = ({ group, isReleased }: AppContainer) => isReleased && group === app.group;
    return idsOf(app.instances).some(
      (id) => this.#predecessorsOf(id).some(isPrevious) || this.isIrreversible(id),
    );
  }

  /**
   * Gives up the released containers whose data a candidate is about to get with another image.
   *
   * @returns whether there were any.
   */
  supersedePredecessors(id: string): boolean {
    const { size } = this.#superseded;
    for (const { container, image, isReleased } of this.#predecessorsOf(id)) {
      if (isReleased && image !== this.#found.get(id)!.image) this.#superseded.add(container);
    }
    return this.#superseded.size > size;
  }

  /** Whether a candidate has nothing to fall back to, since this release or an earlier one has changed the image on its data. */
  isIrreversible(id: string): boolean {
    const predecessors = this.#predecessorsOf(id);
    return (
      predecessors.some(
        (other) => other.isOfReleasedApp && other.image !== this.#found.get(id)!.image,
      ) && predecessors.every((other) => !other.isReleased || this.#superseded.has(other.container))
    );
  }

  /** Whether an app is the first to use its data. It may still be initializing it, and nothing can take its place. */
  initializesData(app: ReleasedApp): boolean {
    const used = this.#released.flatMap(({ data }) => data);
    const candidates = this.#candidatesOf(app);
    // A renamed group does have a previous version.
    const conflicting = idsOf(candidates).flatMap((id) => this.conflictsOf(id));
    return (
      this.isNew(app) &&
      !overlap(conflicting, idsOf(this.#released)) &&
      candidates.some(({ data }) => data.some((place) => !used.includes(place)))
    );
  }

  /** The containers that run after a rollback. */
  fallback(): string[] {
    const kept = [
      ...[...this.kept].flatMap(({ instances }) => idsOf(instances)),
      ...[...this.healthy].filter((id) => this.isIrreversible(id)),
    ];
    const replaced = [...kept.flatMap((id) => this.conflictsOf(id)), ...this.#superseded];
    const released = idsOf(this.#released).filter((id) => !replaced.includes(id));
    return [...new Set([...released, ...kept])];
  }

  /** The previous versions that run after a rollback, on data that a new image or a `release` command has had. */
  exposedVersions(): ExposedVersion[] {
    const fallback = this.fallback();
    const previous = this.outgoing.filter(({ container }) => fallback.includes(container));
    const hasNewImage = ({ container, group, image }: AppContainer) =>
      (this.started.has(container) &&
        this.#released.some((other) => other.group === group && other.image !== image)) ||
      this.isIrreversible(container);
    return this.apps.flatMap((app) => {
      const isMigrated = this.migrated.has(app);
      const writers = this.#candidatesOf(app).filter((found) => isMigrated || hasNewImage(found));
      return [...Map.groupBy(previous, ({ group }) => group)].flatMap(([group, containers]) => {
        const data = [...new Set(containers.flatMap(({ data }) => data))].filter((place) =>
          writers.some((writer) => shareData({ data: [place] }, writer)),
        );
        // A command usually migrates a database that the app reaches over the network.
        const isExposed = data.length > 0 || (isMigrated && group === app.group);
        return isExposed ? { group, data, writer: app.group, isMigrated } : [];
      });
    });
  }

  fallbackOf(group: string): string[] {
    return this.fallback().filter((id) => this.groupOf(id) === group);
  }

  /**
   * A candidate has its group's name while it is healthy. The previous containers leave it when all candidates are, but
   * stay on standby: if the host restarts now, Docker starts only them.
   */
  routeOf(app: ReleasedApp): readonly [serving: string[], standby: string[]] {
    const healthy = idsOf(app.instances).filter((id) => this.healthy.has(id));
    const previous = this.fallbackOf(app.group).filter((id) => !healthy.includes(id));
    const hasLeft = (id: string) => this.isHealthy(app) || this.displaced.has(id);
    return [[...previous.filter((id) => !hasLeft(id)), ...healthy], previous.filter(hasLeft)];
  }

  /** The undeclared containers, running or not, beside which an unreleased one cannot run. */
  replacedBy(id: string): AppContainer[] {
    const candidate = this.#found.get(id);
    if (candidate === undefined || candidate.isReleased) return [];
    return [...this.#found.values()].filter(
      (other) => !this.#appOf.has(other.container) && areInConflict(other, candidate),
    );
  }

  /**
   * The containers from which an unreleased one takes over data. Those that may run beside it are not among them: the
   * settings then say that both versions can use the data.
   */
  #predecessorsOf(id: string): AppContainer[] {
    return this.replacedBy(id).filter((other) => shareData(other, this.#found.get(id)!));
  }

  #candidatesOf({ instances }: ReleasedApp): AppContainer[] {
    const candidates = idsOf(instances).filter((id) => this.isCandidate(id));
    return candidates.flatMap((id) => this.#found.get(id) ?? []);
  }
}

/** Waits for all work to finish, even after a failure: work that is still running could not be undone. */
export async function runAll<T>(items: readonly T[], work: (item: T) => Promise<void>) {
  await mapParallel(items, Infinity, work);
}

export function idsOf(containers: readonly Pick<AppContainer, "container">[]): string[] {
  return containers.map(({ container }) => container);
}

function areInConflict(a: AppContainer, b: AppContainer): boolean {
  return overlap(a.volumes, b.volumes) || overlap(a.claims, b.claims);
}

/** Host folders that contain each other are the same data. */
function shareData({ data }: Pick<AppContainer, "data">, other: AppContainer): boolean {
  return data.some((a) => other.data.some((b) => isAtOrBelow(a, b) || isAtOrBelow(b, a)));
}

function overlap(names: readonly string[], others: readonly string[]): boolean {
  return names.some((name) => others.includes(name));
}
