import { describe, expect, test } from "vitest";
import { release } from "../../../../../lib/apps/release/release.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { type App, type Apps, Killed, Model } from "./model.ts";

// A random walk through releases against a model of an engine and its balancer. The invariants are checked after each
// operation of a release.

/** Only the errors that the model has caused are outcomes; any other one fails the test. */
function outcomeOf(error: unknown): "killed" | "interrupted" | "refused" {
  const { cause, message } = error as Error;
  if (error instanceof Killed || cause instanceof Killed) return "killed";
  const ending = String.raw`(\S+ stays at its new version.*\n)*(The release had stopped .*\n)?((The release was rolled back\.|The previous version of the other apps) .*)?(Fix|Run) .*$`;
  const advice = String.raw`((If \S+ needs the new version|Traffic had already switched) .*\n)*`;
  if (new RegExp(`^The release was interrupted\\.\n${ending}`).test(message)) return "interrupted";
  if (new RegExp(`^(\\S+ (is refused|cannot be prepared)\n)+${advice}${ending}`).test(message))
    return "refused";
  throw error;
}

const names = ["web", "blog", "db", "worker"];

const behaviours = [
  ...Array<"good">(5).fill("good"),
  ...(["ends", "hangs", "needs the database", "ends later"] as const),
];

const allOutcomes = new Set<string>();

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
            behaviour: behaviours[below(behaviours.length)]!,
            after: names.slice(names.indexOf(name) + 1).filter(() => random() < 0.3),
            hasVolumes: name === "db" ? random() < 0.9 : random() < 0.1,
          };
        }
      }
      const before = new Map(names.map((name) => [name, model.answers(name)]));
      const wasReachable = names.filter((name) => model.isReachable(name, true));
      const declared = model.declare(next);
      const released = [...model.containers.values()].filter(({ isReleased }) => isReleased);
      const isNew = (group: string) => !released.some((other) => other.group === group);
      // They upgrade their data, or initialize it.
      const withData = declared.filter(({ group, instances }) =>
        instances.some(
          ({ volumes: [volume], isReleased }) =>
            !isReleased &&
            volume !== undefined &&
            (isNew(group) || released.some((other) => other.volumes.includes(volume))),
        ),
      );
      const shortLived = declared.filter(
        ({ group, instances }) =>
          next[group]!.behaviour === "ends later" &&
          !next[group]!.hasVolumes &&
          !isNew(group) &&
          instances.every(({ isReleased }) => !isReleased),
      );
      // Such an app fails before anything is stopped.
      const failsHarmlessly = declared.some(({ group, instances }) => {
        const { behaviour, hasVolumes, after } = next[group]!;
        const isBroken = behaviour === "ends" || behaviour === "hangs";
        return isBroken && !hasVolumes && after.length === 0 && !instances[0]!.isReleased;
      });
      const untouchable = failsHarmlessly ? released.filter(({ isRunning }) => isRunning) : [];
      // A candidate from an earlier release must pass its health check again.
      const candidates = withData
        .flatMap(({ instances }) => instances)
        .filter((item) => !item.isReleased);
      for (const candidate of candidates) candidate.hasAnswered = false;
      model.recordedGroups = [];
      model.unprepared = new Set(changed.filter(() => random() < 0.1));
      model.left = random() < 0.25 ? below(30) : Infinity;
      model.untilInterrupt = random() < 0.25 ? below(15) : Infinity;
      model.interruption = new AbortController();
      model.onChange = () => {
        const running = [...model.containers.values()].filter(({ isRunning }) => isRunning);
        const volumes = running.flatMap(({ volumes }) => volumes);
        expect(volumes, "two containers run on the same data").toEqual([...new Set(volumes)]);
        const stopped = untouchable.filter(({ isRunning }) => !isRunning);
        expect(stopped, "stopped for a release that fails without downtime").toEqual([]);
        for (const name of names) {
          const versions = model.answers(name);
          const hasGap = [apps[name], next[name]].some((item) => item?.hasVolumes);
          if (!hasGap) expect(versions.size, `versions of ${name}`).toBeLessThanOrEqual(1);
          if (model.hasLapse && next[name]?.behaviour === "ends later") continue;
          if (!hasGap && next[name] && before.get(name)!.size > 0) {
            expect(versions.size, `${name} answers`).toBe(1);
          }
          if (!hasGap && next[name] && wasReachable.includes(name)) {
            expect(model.isReachable(name), `the name ${name} leads to an instance`).toBe(true);
          }
        }
      };
      const site = model.site(declared);
      model.onChange();
      const { signal } = model.interruption;
      const outcome = await release(declared, site, signal).then(() => "done" as const, outcomeOf);
      // A violation also counts if the release caught it or masked it with another error.
      expect(model.violations).toEqual([]);
      outcomes.add(outcome);
      const canSucceed =
        Object.values(next).every(({ behaviour }) => behaviour === "good") &&
        model.unprepared.size === 0 &&
        !signal.aborted;
      if (canSucceed && outcome !== "killed") expect(outcome).toBe("done");
      if (outcome === "done") {
        expect(shortLived, "a previous version was given up for one that exits").toEqual([]);
        model.finish();
        apps = next;
        for (const name of names) {
          expect(model.answers(name)).toEqual(new Set(next[name] ? [next[name].version] : []));
        }
        for (const { group, instances } of declared) {
          expect(model.routes.get(group)).toEqual(instances.map(({ container }) => container));
        }
        expect(
          [...model.containers.values()].every(
            (container) => container.isRunning && container.isReleased,
          ),
        ).toBe(true);
      } else if (outcome !== "killed") {
        const kept = withData.filter(({ group }) => model.proven.has(group));
        expect(model.recordedGroups.toSorted()).toEqual(kept.map(({ group }) => group).sort());
        for (const { group, instances } of kept) {
          expect(
            instances.every((instance) => instance.isRunning && instance.isReleased),
            `${group} is kept`,
          ).toBe(true);
          outcomes.add(isNew(group) ? "kept from the start" : "kept");
          apps = { ...apps, [group]: next[group]! };
        }
        for (const [name, versions] of before) {
          if (model.recordedGroups.includes(name)) continue;
          // A killed release may have stopped a container without starting its successor. Either may be serving now.
          const hasVolumes = [...model.containers.values()].some(
            ({ place, volumes }) => place.startsWith(`${name}-`) && volumes.length > 0,
          );
          if (!(wasKilled && hasVolumes)) {
            expect(model.answers(name), name).toEqual(versions);
          } else if (versions.size > 0) expect(model.answers(name).size).toBeGreaterThan(0);
        }
        const onTrial = declared
          .flatMap(({ instances }) => instances)
          .filter((item) => !item.isReleased);
        expect(onTrial.filter(({ isRunning }) => isRunning)).toEqual([]);
      }
      wasKilled = outcome === "killed" || (wasKilled && outcome !== "done");
      if (random() < 0.1) model.restartHost();
    }
    expect([...outcomes]).toEqual(expect.arrayContaining(["done", "refused"]));
    for (const outcome of outcomes) allOutcomes.add(outcome);
  });
}

describe("one version serves, no two containers share data, and a failure changes only healthy apps with volumes", () => {
  for (let seed = 1; seed <= 40; seed++) walk(seed);

  test("the walks cover every outcome", () => {
    expect([...allOutcomes].sort()).toEqual([
      "done",
      "interrupted",
      "kept",
      "kept from the start",
      "killed",
      "refused",
    ]);
  });
});
