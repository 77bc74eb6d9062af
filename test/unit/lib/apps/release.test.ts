import { describe, expect, test } from "vitest";
import {
  type AppContainer,
  type Refusal,
  release,
  type ReleasedApp,
  type Site,
} from "../../../../lib/apps/release.ts";
import { randomNumbers } from "../../../support/random.ts";

// A walk through releases against a model of an engine and its balancer. What must hold is checked after each thing that a
// release does there.

/** How a version behaves when it is started. */
type Behaviour = "good" | "ends" | "hangs" | "needs the database";

interface Container extends AppContainer {
  readonly place: string;
  readonly version: number;
  readonly behaviour: Behaviour;
  isRunning: boolean;
  isReleased: boolean;
  /** Whether a release has found that it answers. */
  hasAnswered: boolean;
  wasStarted: boolean;
}

interface App {
  readonly after: readonly string[];
  readonly version: number;
  readonly count: number;
  readonly behaviour: Behaviour;
  readonly hasVolumes: boolean;
}

type Apps = Readonly<Record<string, App>>;

interface DeclaredApp extends ReleasedApp {
  readonly instances: readonly Container[];
}

class Killed extends Error {}

/** An engine with the containers of apps, Pulumi's part of an `up`, and where the balancer sends requests. */
class Model {
  readonly containers = new Map<string, Container>();
  /** What Pulumi's state has, by the place of the instance. */
  readonly recorded = new Map<string, string>();
  /** To where the balancer sends requests: containers, and places whose container has volumes. */
  directed: readonly string[] = [];
  /** How many things a release may still do before it is killed. */
  left = Infinity;
  /** How many things it does before it is interrupted, as by Ctrl-C. */
  untilInterrupt = Infinity;
  interruption = new AbortController();
  /** The apps for which what has to be done before their new version fails. */
  unprepared = new Set<string>();
  readonly violations: unknown[] = [];
  onChange: () => void = () => undefined;
  #made = 0;

  /** The versions that answer for an app. */
  answers(app: string): Set<number> {
    const running = [...this.containers.values()].filter(
      (one) =>
        one.isRunning &&
        one.place.startsWith(`${app}-`) &&
        this.directed.includes(one.claims.length > 0 ? one.place : one.container),
    );
    return new Set(running.map(({ version }) => version));
  }

  /** Makes the containers that differ, as Pulumi does before the release. */
  declare(apps: Apps): DeclaredApp[] {
    const all = Object.entries(apps).map(([name, app]) => ({
      group: name,
      after: app.after,
      instances: Array.from({ length: app.count }, (_, index) => {
        const place = `${name}-${index}`;
        const last = this.containers.get(this.recorded.get(place) ?? "");
        const isSame =
          last?.isRunning &&
          last.version === app.version &&
          last.behaviour === app.behaviour &&
          last.claims.length > 0 === app.hasVolumes;
        return isSame ? last : this.#make(place, app);
      }),
    }));
    const places = all.flatMap(({ instances }) => instances.map(({ place }) => place));
    for (const place of this.recorded.keys())
      if (!places.includes(place)) this.recorded.delete(place);
    return all;
  }

  #make(place: string, { version, behaviour, hasVolumes }: App): Container {
    const container = `c${(this.#made += 1)}`;
    const made: Container = {
      container,
      place,
      version,
      behaviour,
      claims: hasVolumes ? [place] : [],
      isRunning: false,
      isReleased: false,
      hasAnswered: false,
      wasStarted: false,
    };
    this.containers.set(container, made);
    this.recorded.set(place, container);
    return made;
  }

  /** Deletes what the state does not have, as Pulumi does after the release. */
  finish(): void {
    const kept = [...this.recorded.values()];
    for (const container of this.containers.keys()) {
      if (!kept.includes(container)) this.containers.delete(container);
    }
  }

  restartHost(): void {
    for (const one of this.containers.values()) one.isRunning = one.isReleased;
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
    return {
      containers: () => Promise.resolve([...this.containers.values()].map((one) => ({ ...one }))),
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
          for (const one of this.containers.values()) {
            one.isReleased = released.includes(one.container);
            expect(one.hasAnswered || !one.isReleased, "released without a check").toBe(true);
          }
        }),
      tryOut: async (container, signal): Promise<Refusal | undefined> => {
        signal.throwIfAborted();
        const one = the(container);
        if (one.isReleased) return undefined;
        const refused = (hasEnded: boolean) => ({ reason: `${one.place} is refused`, hasEnded });
        if (one.behaviour === "hangs") return refused(false);
        const isFine =
          one.behaviour === "good" ||
          (one.behaviour !== "ends" &&
            [...this.containers.values()].some(
              (other) => other.isRunning && other.place === "db-0" && other.behaviour === "good",
            ));
        // The database answers later than the app asks for it.
        if (isFine) {
          one.hasAnswered = true;
          return undefined;
        }
        await act(() => (one.isRunning = false));
        return refused(true);
      },
      changeOver: () =>
        act(() => {
          this.directed = apps.flatMap(({ instances }) =>
            instances.map((one) => (one.claims.length > 0 ? one.place : one.container)),
          );
        }),
      drain: () => act(() => undefined),
    };
  }
}

/** Only the errors that the model has caused are outcomes; any other one fails the test. */
function outcomeOf(error: unknown): "killed" | "interrupted" | "refused" {
  const { cause, message } = error as Error;
  if (error instanceof Killed || cause instanceof Killed) return "killed";
  if (message.startsWith("The release was interrupted and has been rolled back"))
    return "interrupted";
  if (/^(\S+ (is refused|cannot be prepared)\n?)+$/.test(message)) return "refused";
  throw error;
}

const names = ["web", "blog", "db", "worker"];

function walk(seed: number): void {
  test(`with the seed ${seed}`, async () => {
    const random = randomNumbers(seed);
    const below = (limit: number) => Math.floor(random() * limit);
    const model = new Model();
    let apps: Apps = {};
    let wasKilled = false;
    const outcomes = new Set<string>();
    for (let step = 1; step <= 40; step++) {
      const changed = names.filter(() => random() < 0.4);
      const next: Record<string, App> = Object.fromEntries(
        Object.entries(apps).filter(([name]) => !changed.includes(name)),
      );
      for (const name of changed) {
        if (random() < 0.8) {
          next[name] = {
            version: step,
            count: 1 + below(3),
            behaviour: (["good", "good", "good", "ends", "hangs", "needs the database"] as const)[
              below(6)
            ]!,
            after: names.slice(names.indexOf(name) + 1).filter(() => random() < 0.3),
            hasVolumes: name === "db" ? random() < 0.9 : random() < 0.1,
          };
        }
      }
      const before = new Map(names.map((name) => [name, model.answers(name)]));
      const declared = model.declare(next);
      model.unprepared = new Set(changed.filter(() => random() < 0.1));
      model.left = random() < 0.25 ? below(30) : Infinity;
      model.untilInterrupt = random() < 0.25 ? below(15) : Infinity;
      model.interruption = new AbortController();
      model.onChange = () => {
        const running = [...model.containers.values()].filter(({ isRunning }) => isRunning);
        const volumes = running.flatMap(({ claims }) => claims);
        expect(volumes, "two containers run on the same data").toEqual([...new Set(volumes)]);
        for (const name of names) {
          const versions = model.answers(name);
          const hasGap = [apps[name], next[name]].some((one) => one?.hasVolumes);
          if (!hasGap) expect(versions.size, `versions of ${name}`).toBeLessThanOrEqual(1);
          if (!hasGap && next[name] && before.get(name)!.size > 0) {
            expect(versions.size, `${name} answers`).toBe(1);
          }
        }
      };
      model.onChange();
      const { signal } = model.interruption;
      const outcome = await release(declared, model.site(declared), signal).then(
        () => "done" as const,
        outcomeOf,
      );
      // A violation that the release has caught, or hidden behind another error, counts as well.
      expect(model.violations).toEqual([]);
      outcomes.add(outcome);
      const canSucceed =
        Object.values(next).every(({ behaviour }) => behaviour === "good") &&
        model.unprepared.size === 0 &&
        !signal.aborted;
      if (canSucceed && outcome !== "killed") expect(outcome).toBe("done");
      if (outcome === "done") {
        model.finish();
        apps = next;
        for (const name of names) {
          expect(model.answers(name)).toEqual(new Set(next[name] ? [next[name].version] : []));
        }
        expect([...model.containers.values()].every((one) => one.isRunning && one.isReleased)).toBe(
          true,
        );
      } else if (outcome !== "killed") {
        for (const [name, versions] of before) {
          // A killed release may have ended a container and not started its successor. Either may answer now.
          const hasVolumes = [...model.containers.values()].some(
            ({ place, claims }) => place.startsWith(`${name}-`) && claims.length > 0,
          );
          if (!(wasKilled && hasVolumes)) {
            expect(model.answers(name), name).toEqual(versions);
          } else if (versions.size > 0) expect(model.answers(name).size).toBeGreaterThan(0);
        }
        const onTrial = declared
          .flatMap(({ instances }) => instances)
          .filter((one) => !one.isReleased);
        expect(onTrial.filter(({ isRunning }) => isRunning)).toEqual([]);
      }
      wasKilled = outcome === "killed" || (wasKilled && outcome !== "done");
      if (random() < 0.1) model.restartHost();
    }
    expect([...outcomes]).toEqual(expect.arrayContaining(["done", "refused"]));
  });
}

describe("one version answers, no two containers have the same data, and a failure changes nothing", () => {
  for (let seed = 1; seed <= 40; seed++) walk(seed);
});
