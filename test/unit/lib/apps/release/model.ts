import { expect } from "vitest";
import type {
  AppContainer,
  Refusal,
  ReleasedApp,
  Site,
} from "../../../../../lib/apps/release/site.ts";

/** How a version behaves when it is started. */
type Behaviour = "good" | "ends" | "hangs" | "needs the database" | "ends later";

interface Container extends Omit<AppContainer, "isOfReleasedApp"> {
  readonly place: string;
  readonly version: number;
  readonly behaviour: Behaviour;
  isRunning: boolean;
  isReleased: boolean;
  /** Whether a release has seen it pass its health check. */
  hasAnswered: boolean;
  wasStarted: boolean;
  /** Whether it has passed its last check in this release. */
  isPassing: boolean;
  /** Whether it has failed after a pass in this release. */
  isOnProbation: boolean;
}

export interface App {
  readonly after: readonly string[];
  readonly version: number;
  readonly count: number;
  readonly behaviour: Behaviour;
  readonly hasVolumes: boolean;
  /** Default: all versions have the same. */
  readonly image?: string;
  /** Where it has that data instead, with `stopFirst`. Default: in volumes of its own. */
  readonly hostFolder?: string | undefined;
  /** Its `release` command. Default: none. */
  readonly release?: object;
}

export type Apps = Readonly<Record<string, App>>;

interface DeclaredApp extends ReleasedApp {
  readonly instances: readonly Container[];
}

export class Killed extends Error {}

/** An engine with the containers of apps, Pulumi's part of an `up`, and where the balancer sends requests. */
export class Model {
  readonly containers = new Map<string, Container>();
  /** Pulumi's state, by instance slot. */
  readonly recorded = new Map<string, string>();
  /** The balancer's targets: containers, and slots whose container has volumes. */
  directed: readonly string[] = [];
  /** The containers that each group's name resolves to. */
  readonly routes = new Map<string, readonly string[]>();
  /** The groups that the last release has recorded with their declared version. */
  recordedGroups: readonly string[] = [];
  /** How many more operations a release may perform before it is killed. */
  left = Infinity;
  /** How many operations a release performs before it is interrupted, as by Ctrl-C. */
  untilInterrupt = Infinity;
  interruption = new AbortController();
  /** The apps whose pre-release step fails. */
  unprepared = new Set<string>();
  /** Whether a candidate has exited behind the release's back, so that its clients may fail until that is noticed. */
  hasLapse = false;
  /** The apps whose instances have all been healthy at the same time in this release. */
  readonly proven = new Set<string>();
  readonly violations: unknown[] = [];
  onChange: () => void = () => undefined;
  #made = 0;
  readonly #releasedGroups = new Set<string>();

  /** The versions that serve an app. */
  answers(app: string): Set<number> {
    const running = [...this.containers.values()].filter(
      (container) =>
        container.isRunning &&
        container.place.startsWith(`${app}-`) &&
        this.directed.includes(container.data.length > 0 ? container.place : container.container),
    );
    return new Set(running.map(({ version }) => version));
  }

  /** Whether a client gets a response using a group's name, optionally only from a released container. */
  isReachable(group: string, isReleaseNeeded = false): boolean {
    const routed = (this.routes.get(group) ?? []).map((item) => this.containers.get(item));
    return routed.some((item) => item?.isRunning && (item.isReleased || !isReleaseNeeded));
  }

  /** Creates the containers that differ, as Pulumi does before the release. */
  declare(apps: Apps): DeclaredApp[] {
    const all = Object.entries(apps).map(([name, app]) => ({
      group: name,
      after: app.after,
      release: app.release,
      instances: Array.from({ length: app.count }, (_, index) => {
        const place = `${name}-${index}`;
        const last = this.containers.get(this.recorded.get(place) ?? "");
        const isSame =
          last?.isRunning &&
          last.version === app.version &&
          last.behaviour === app.behaviour &&
          last.data.length > 0 === app.hasVolumes;
        return isSame ? last : this.#make(place, app);
      }),
    }));
    const places = all.flatMap(({ instances }) => instances.map(({ place }) => place));
    for (const place of this.recorded.keys())
      if (!places.includes(place)) this.recorded.delete(place);
    return all;
  }

  #make(
    place: string,
    { version, behaviour, hasVolumes, image = "same", hostFolder }: App,
  ): Container {
    const container = `c${(this.#made += 1)}`;
    const created: Container = {
      container,
      place,
      version,
      behaviour,
      group: place.split("-")[0]!,
      image,
      volumes: hasVolumes && !hostFolder ? [place] : [],
      claims: hostFolder ? [place] : [],
      data: hasVolumes ? [hostFolder ?? place] : [],
      isRunning: false,
      isReleased: false,
      hasAnswered: false,
      wasStarted: false,
      isPassing: false,
      isOnProbation: false,
    };
    this.containers.set(container, created);
    this.recorded.set(place, container);
    return created;
  }

  /** Deletes what the state does not have, as Pulumi does after the release. */
  finish(): void {
    const kept = [...this.recorded.values()];
    for (const container of this.containers.keys()) {
      if (!kept.includes(container)) this.containers.delete(container);
    }
  }

  restartHost(): void {
    for (const container of this.containers.values()) container.isRunning = container.isReleased;
    this.onChange();
  }

  site(apps: readonly DeclaredApp[]): Site {
    const act = async (work: () => void) => {
      if (this.left <= 0) throw new Killed();
      this.left -= 1;
      if (this.untilInterrupt-- <= 0) this.interruption.abort();
      try {
        work();
        this.onChange();
      } catch (error) {
        if ((error as Error).name === "AssertionError") this.violations.push(error);
        throw error;
      }
      await Promise.resolve();
    };
    const the = (container: string) => this.containers.get(container)!;
    const prepared = new Set<string>();
    const declared = apps.flatMap(({ instances }) => instances);
    const candidates = declared.filter(({ isReleased, isRunning }) => !isReleased || !isRunning);
    for (const container of declared) container.isPassing = container.isOnProbation = false;
    this.proven.clear();
    this.hasLapse = false;
    /** Time passes for these candidates. Docker would restart a released one. */
    const age = (containers: readonly Container[]) => {
      for (const container of containers) {
        if (container.behaviour !== "ends later" || !container.isPassing) continue;
        if (container.isReleased && this.recordedGroups.includes(container.group)) continue;
        container.isRunning = false;
        this.hasLapse = true;
      }
    };
    const recheck = (one: Container): Refusal | undefined => {
      if (one.isRunning) return undefined;
      [one.isPassing, one.isOnProbation] = [false, true];
      return { reason: `${one.place} is refused`, hasExited: true };
    };
    const pass = (one: Container) => {
      one.hasAnswered = one.isPassing = true;
      const { instances } = apps.find(({ group }) => group === one.group)!;
      if (instances.every(({ isPassing }) => isPassing)) this.proven.add(one.group);
      return undefined;
    };
    let retries = 0;
    const directedBefore = this.directed;
    return {
      containers: () =>
        Promise.resolve(
          [...this.containers.values()].map((container) => ({
            ...container,
            isOfReleasedApp: this.#releasedGroups.has(container.group),
          })),
        ),
      prepare: (group) =>
        act(() => {
          expect(prepared.has(group), `${group} was prepared`).toBe(false);
          prepared.add(group);
          if (this.unprepared.has(group)) throw new Error(`${group} cannot be prepared`);
        }),
      start: (one) =>
        act(() => {
          if (!the(one).wasStarted) {
            const app = apps.find(({ instances }) => instances.includes(the(one)))!;
            const { group, after = [], instances } = app;
            expect(prepared.has(group) || instances.some(({ isReleased }) => isReleased)).toBe(
              true,
            );
            const awaited = apps.filter(({ group }) => after.includes(group));
            const all = awaited.flatMap(({ instances }) => instances);
            expect(all.every(({ hasAnswered }) => hasAnswered)).toBe(true);
          }
          the(one).wasStarted = true;
          the(one).isRunning = true;
        }),
      stop: (one) => act(() => (the(one).isRunning = false)),
      setReleased: (released) =>
        act(() => {
          for (const container of this.containers.values()) {
            container.isReleased = released.includes(container.container);
            if (container.isReleased) this.#releasedGroups.add(container.group);
            expect(container.hasAnswered || !container.isReleased, "released without a check").toBe(
              true,
            );
          }
        }),
      checkCandidates: async (container, signal): Promise<Refusal | undefined> => {
        signal.throwIfAborted();
        const one = the(container);
        // The others get older while this one starts.
        if (candidates.includes(one)) age(candidates.filter(({ group }) => group !== one.group));
        if (one.isReleased) {
          pass(one);
          return;
        }
        const refused = (hasExited: boolean) => ({ reason: `${one.place} is refused`, hasExited });
        if (one.behaviour === "hangs") return refused(false);
        const isFine =
          one.behaviour === "good" ||
          (one.behaviour === "ends later" && !one.isOnProbation) ||
          (one.behaviour === "needs the database" &&
            [...this.containers.values()].some(
              (other) => other.isRunning && other.place === "db-0" && other.behaviour === "good",
            ));
        // The database becomes ready after the app first tries to connect.
        if (isFine) {
          pass(one);
          return;
        }
        await act(() => (one.isRunning = false));
        return refused(true);
      },
      recheck: (container) => Promise.resolve(recheck(the(container))),
      awaitRetry: () => Promise.resolve(retries++ < 4),
      watch: (containers) => {
        age(containers.map(the));
        return Promise.resolve(containers.flatMap((container) => recheck(the(container)) ?? []));
      },
      switchBack: async (isNeeded) => {
        if (await isNeeded) await act(() => (this.directed = directedBefore));
      },
      switchOver: () =>
        act(() => {
          const dead = declared.filter(({ isRunning }) => !isRunning);
          expect(dead, "the balancer switches to instances that have exited").toEqual([]);
          this.directed = apps.flatMap(({ instances }) =>
            instances.map((instance) =>
              instance.data.length > 0 ? instance.place : instance.container,
            ),
          );
        }),
      drain: () => act(() => undefined),
      restoreFiles: (candidates) =>
        act(() => {
          const running = candidates.filter((candidate) => the(candidate).isRunning);
          expect(running, "files are restored under a running candidate").toEqual([]);
        }),
      record: (groups) =>
        act(() => {
          const recorded = apps.filter(({ group }) => groups.includes(group));
          const instances = recorded.flatMap(({ instances }) => instances);
          expect(
            instances.every(({ isReleased }) => isReleased),
            "recorded too early",
          ).toBe(true);
          this.recordedGroups = groups;
        }),
      route: (group, serving, standby) =>
        act(() => {
          const containers = [...serving, ...standby];
          const unchecked = containers.filter((container) => !the(container).hasAnswered);
          expect(unchecked, `${group} leads to instances without a check`).toEqual([]);
          this.routes.set(group, containers);
        }),
      findUnhealthy: (containers) =>
        Promise.resolve(
          containers
            .filter((container) => !the(container).isRunning)
            .map((container) => `${container} is down`),
        ),
    };
  }
}
