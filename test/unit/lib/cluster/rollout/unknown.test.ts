// A member whose state is unknown is never replaced without a permit. If no agent answers, an `up` touches no running
// member, and says what to type.
import { describe, expect, test, vi } from "vitest";
import { randomNumbers } from "../../../../support/random.ts";
import { type Config, useModel, type Version } from "./model.ts";

const model = useModel();

const [first, second] = [{}, {}];
const neverReady = { startsIn: Infinity };

const groupsOf = (version: Version): Config["groups"] => ({
  db: { count: 3, version, hasQuorum: true },
  web: { count: 3, version },
  plain: { count: 3, version: first, isPlain: true },
});

const up = (version: Version, maxUnavailable = Infinity) =>
  model().up({ groups: groupsOf(version), maxUnavailable });

const taken = (group = "") => [...model().taken.keys()].filter((name) => name.startsWith(group));

function silence(...names: string[]): void {
  for (const name of names) model().containers.get(name)!.isSilent = true;
}

describe.each([1, 5, Infinity])("if no agent answers, with maxUnavailable %d,", (budget) => {
  test("no running member goes, and the error names those to stop", async () => {
    await up(first);
    model().isOverloaded = true;
    const error = await up(second, budget);
    expect(taken()).toEqual([]);
    expect(error).toMatch(/`docker stop .*seed db-1 db-2 db-3 web-1 web-2 web-3`/);
  });

  test("a change that has begun stops", async () => {
    await up(first);
    let takenBefore: string[] = [];
    model().onTake = () =>
      setTimeout(() => {
        if (!model().isOverloaded) takenBefore = taken();
        model().isOverloaded = true;
      }, 500);
    expect(await up(second, budget)).toContain("`docker stop ");
    expect(taken()).toEqual(takenBefore);
  });

  test("the change goes on when they answer again", async () => {
    await up(first);
    model().isOverloaded = true;
    setTimeout(() => (model().isOverloaded = false), 40_000);
    expect(await up(second, budget)).toBeUndefined();
  });
});

describe("members that do not answer", () => {
  test("go only when the previous one is up, however long that takes", async () => {
    await up(first);
    silence("db-1", "db-2", "db-3");
    expect(await up({ startsIn: 45 })).toBeUndefined();
    expect(model().taken.get("db-2")! - model().taken.get("db-1")!).toBeGreaterThan(45);
  });

  test("do not get a version that has not come up, also in the next `up`", async () => {
    await up(first);
    silence("db-1", "db-2", "db-3");
    await up(neverReady);
    expect(taken("db")).toEqual(["db-1"]);
    const error = await up(neverReady);
    expect(taken("db")).toEqual([]);
    expect(error).toContain("`docker stop db-2 db-3`");
  });
});

test.each([1, 2, 3, 4, 5, 6, 7, 8])(
  "a silent member counts as serving in the random walk %d",
  async (seed) => {
    const random = randomNumbers(seed);
    const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
    await up(first);
    for (let step = 0; step < 4; step++) {
      const [budget, violations] = [pick([1, 2, Infinity]), [] as string[]];
      for (const container of model().containers.values()) container.isSilent = random() < 0.5;
      await vi.advanceTimersByTimeAsync(10_000);
      model().onTake = (name) => {
        const { group, isSilent } = model().containers.get(name)!;
        const all = ["db", "web"].flatMap((other) => model().membersOf(other));
        const down = all.filter((other) => !model().isReady(other));
        if (isSilent && (down.length >= budget || down.some((other) => other.startsWith(group))))
          violations.push(`${name} was taken while ${down.join()} were down`);
      };
      expect(await up({ startsIn: pick([1, 30]) }, budget), `step ${step}`).toBeUndefined();
      expect(violations, `step ${step}`).toEqual([]);
    }
  },
);
