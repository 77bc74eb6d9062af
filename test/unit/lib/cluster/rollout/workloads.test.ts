import { describe, expect, test, vi } from "vitest";
import { randomNumbers } from "../../../../support/random.ts";
import { type Config, type Group, useModel, type Version } from "./model.ts";
import { minUptime } from "./model/config.ts";

const model = useModel();

const [first, second] = [{}, {}];
const neverReady = { startsIn: Infinity };

const db = (version: Version, count = 3): Group => ({ count, version, hasQuorum: true });
const web = (version: Version, count = 2): Group => ({ count, version });

const up = (groups: Config["groups"], maxUnavailable = Infinity, seedVersion = 0) =>
  model().up({ groups, maxUnavailable, seedVersion });

const taken = () => [...model().taken.keys()];
const steps = () => new Set(model().taken.values()).size;

test("a member that does not come up is named within 15 s, and only once for one reason", async () => {
  await up({ db: db(first) });
  const failure = up({ db: db(neverReady) });
  const inFifteenSeconds = new Promise((resolve) => {
    model().onTake = () => setTimeout(() => resolve([...model().announced]), 15_000);
  });
  await failure;
  expect(await inFifteenSeconds).toEqual(["db-1: it is not ready; waiting."]);
  expect(model().announced).toHaveLength(1);
});

describe("a change that succeeds", () => {
  test("replaces members with volumes one at a time, however long they need, and the others at once", async () => {
    await up({ db: db(first), web: web(first) });
    expect(await up({ db: db({ startsIn: 45 }), web: web(second) })).toBeUndefined();
    const at = (name: string) => model().taken.get(name)!;
    expect(at("web-2")).toBe(at("web-1"));
    expect(at("db-2") - at("db-1")).toBeGreaterThan(45 + minUptime);
    expect(at("db-3") - at("db-2")).toBeGreaterThan(45 + minUptime);
  });

  test("does not take members for broken that fail their check during an election", async () => {
    await up({ db: db(first) });
    model().electionUntil = Date.now() / 1000 + 6;
    await vi.advanceTimersByTimeAsync(1000);
    model().onTake = () => (model().electionUntil = Date.now() / 1000 + 30);
    expect(await up({ db: db(second) })).toBeUndefined();
    expect(steps()).toBe(3);
  });

  test("goes on when Pulumi deletes the waiting members too, as it does for a new network", async () => {
    await up({ db: db(first) });
    model().onTake = () => ["db-2", "db-3"].map((name) => model().remove(name));
    expect(await up({ db: db(second) })).toBeUndefined();
  });
});

describe("a restart", () => {
  const exitsOnce = (exitsAfter: number) => ({ exitsAfter, exits: 1 });

  test("within minUptime stops the change, and is reported with the log", async () => {
    await up({ db: db(first), web: web(first) }, 1);
    expect(await up({ db: db(exitsOnce(3)), web: web(second) }, 1)).toMatch(
      /^The change has stopped: 0 of 5 .*\ndb-1: its container exited once\. Its log ends:\n {2}log of db-1\nThe next .*\ndb-2, db-3, web-1, web-2 were not replaced/s,
    );
    expect(taken()).toEqual(["db-1"]);
  });

  test("fails an `up` that replaces all members at once, but not the next one", async () => {
    await up({ web: web(first) });
    const groups = { web: web(exitsOnce(3)) };
    expect(await up(groups)).toMatch(/did not keep running\.\nweb-1: .*once.*log of web-1/s);
    expect(await up(groups)).toBeUndefined();
  });

  test("that repeats fails an `up` without changes, also one that finds the member ready", async () => {
    const groups = { web: web({ exitsAfter: 15 }, 1) };
    await up(groups);
    await vi.advanceTimersByTimeAsync(60_000);
    while (model().isReady("web-1")) await vi.advanceTimersByTimeAsync(1000);
    while (!model().isReady("web-1")) await vi.advanceTimersByTimeAsync(1000);
    expect(await up(groups)).toMatch(
      /keeps exiting\.\nweb-1: .*exited \d times.*log of web-1\nFix it/s,
    );
  });

  test("of a member that is new counts only once it has been ready", async () => {
    const slow = () => web({ startsIn: 40 });
    expect(await up({ early: web(exitsOnce(1)), slow: slow() })).toBeUndefined();
    expect(await up({ late: web(exitsOnce(15)), slow: slow() })).toMatch(/late-1: .*exited once/);
  });
});

describe("after a failed change", () => {
  test("members that have lost their quorum are replaced one after the other, without waiting for it", async () => {
    await up({ db: db(neverReady) });
    expect(await up({ db: db(first) }, 1)).toBeUndefined();
    expect([taken().length, steps()]).toEqual([3, 3]);
    expect(model().taken.get("db-2")! - model().taken.get("db-1")!).toBeLessThan(20);
  });

  test("the same version reaches no further member, and holds up other groups only for a while", async () => {
    await up({ db: db(first), web: web(first) }, 2);
    expect(await up({ db: db(neverReady), web: web(first) }, 2)).toMatch(
      /\ndb-1: its workload is not ready.*not ready after 55 s.*groups.db.workload.startTimeout/s,
    );
    expect(await up({ db: db(neverReady), web: web(second) }, 2, 1)).toMatch(
      /\ndb-1: its workload is not ready.*\ndb-2, db-3 were not replaced/s,
    );
    expect(taken()).toEqual(["seed", "web-1", "web-2"]);
  });

  test("a version that is ready between its restarts reaches no further member", async () => {
    const groups = { web: web({ exitsAfter: 9 }, 5) };
    await up({ web: web(first, 5) }, 1);
    expect(await up(groups, 1)).toMatch(/has stopped/);
    await vi.advanceTimersByTimeAsync(30_000);
    expect(await up(groups, 1)).toMatch(/were not replaced/);
    expect(taken()).toEqual([]);
  });

  test("a version that is up itself, but has taken its peers down, can be reverted", async () => {
    await up({ db: db(first) });
    expect(await up({ db: db({ poisons: true }) })).toMatch(/has stopped.*db-2: its workload/s);
    expect(taken()).toEqual(["db-1"]);
    expect(await up({ db: db(first) })).toBeUndefined();
  });

  test("that holds for a transform too, whose version otherwise reaches no further member", async () => {
    const transformed = (version: Version) =>
      model().up({ groups: { web: web(version) }, maxUnavailable: 1, isUnexpected: true });
    await transformed(first);
    await transformed(neverReady);
    await transformed(neverReady);
    expect(taken()).toEqual([]);
    await transformed(first);
    expect(await transformed({ poisons: true })).toMatch(/has stopped/);
    expect(await transformed(first)).toBeUndefined();
  });

  test("that holds also if one step has given it to most of the group", async () => {
    await up({ web: web(first, 3) }, 2);
    expect(await up({ web: web({ poisons: true }, 3) }, 2)).toMatch(/has stopped/);
    expect(await up({ web: web(first, 3) }, 2)).toBeUndefined();
  });

  test("members that cannot be checked are replaced one after the other", async () => {
    await up({ db: db({ isUncheckable: true }) });
    expect(await up({ db: db(first) })).toBeUndefined();
    expect(model().steps).toBe("db-1 db-2 db-3");
  });
});

describe("members that run but are not ready", () => {
  test("do not all get a version that keeps exiting", async () => {
    await up({ db: db(neverReady) });
    expect(await up({ db: db({ exitsAfter: 1 }) })).toMatch(
      /has stopped.*db-1: its container exited 3 times/s,
    );
    expect(taken()).toEqual(["db-1"]);
    expect(await up({ db: db(first) })).toBeUndefined();
  });

  const setPaused = (isPaused: boolean) =>
    model().containers.forEach((one) => (one.isPaused = isPaused));

  test("are left alone while a backup has paused them", async () => {
    await up({ db: db(first) });
    const start = Date.now() / 1000;
    model().buildTime = 10;
    setTimeout(setPaused, 5000, true);
    setTimeout(setPaused, 50_000, false);
    expect(await up({ db: db(second) })).toBeUndefined();
    expect(model().taken.get("db-1")).toBeGreaterThanOrEqual(start + 50);
    expect(steps()).toBe(3);
  });

  test("are repaired one after the other if they were left paused", async () => {
    await up({ db: db(first) });
    setPaused(true);
    expect(await up({ db: db(first) })).toBeUndefined();
    expect(steps()).toBe(3);
  });
});

const brokenVersions: readonly Version[] = [
  neverReady,
  { exitsAfter: 1 },
  { exitsAfter: 4 },
  { exitsAfter: 9 },
  { exitsAfter: 25 },
];

const seeds = process.env["SERF_RANDOM_SEED"]
  ? [Number(process.env["SERF_RANDOM_SEED"])]
  : Array.from({ length: Number(process.env["SERF_WALK_STEPS"] ?? 12) }, (_, index) => index + 1);

test.each(seeds)("the invariants hold in the random walk %d", async (seed) => {
  const random = randomNumbers(seed);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
  const working = new Set<Version>();
  const newVersion = (works: boolean): Version => {
    const version = works ? { startsIn: pick([1, 1, 20]) } : { ...pick(brokenVersions) };
    if (works) working.add(version);
    return version;
  };
  const groups: Record<string, Group> = {};
  const lastWorking: Record<string, Group> = {};
  let seedVersion = 0;
  for (let step = 0; step < 10; step++) {
    const maxUnavailable = pick([1, 2, Infinity]);
    for (const [name, groupOf] of Object.entries({ db, web })) {
      const { version = newVersion(true), count = 3 } = groups[name] ?? {};
      const next = pick([
        groups[name],
        lastWorking[name],
        undefined,
        groupOf(newVersion(true), count),
        groupOf(newVersion(false), count),
        groupOf(newVersion(false), count),
        groupOf(version, pick([1, 2, 3, 5])),
      ]);
      if (next) groups[name] = next;
      else Reflect.deleteProperty(groups, name);
    }
    if (random() < 0.3) seedVersion++;
    for (const container of model().containers.values()) container.isKilled ||= random() < 0.1;
    await vi.advanceTimersByTimeAsync(pick([1000, 4000, 30_000]));

    const before = new Map(model().containers);
    const violations: string[] = [];
    const downIn = (group: string) =>
      model()
        .membersOf(group)
        .filter((one) => !model().isReady(one));
    // A group with a broken version holds up the others only for a while.
    const counted = Object.keys(groups).filter((name) =>
      [
        groups[name]!,
        ...model()
          .membersOf(name)
          .flatMap((one) => before.get(one) ?? []),
      ].every(({ version }) => working.has(version)),
    );
    model().onTake = (name) => {
      if (name !== "seed" && !model().isReady(name)) return;
      const { group = "" } = model().containers.get(name) ?? {};
      const down = [...new Set([group, ...counted])].flatMap(downIn);
      if (down.length >= maxUnavailable || (groups[group]?.hasQuorum && downIn(group).length > 0))
        violations.push(`availability: ${name} was taken while ${down.join()} were down`);
    };
    const error = await model().up({ groups: { ...groups }, maxUnavailable, seedVersion });

    for (const [name, group] of Object.entries(groups)) {
      const members = model().membersOf(name);
      const isDeployed = members.every(
        (one) => model().containers.get(one)?.version === group.version,
      );
      const { exitsAfter = 0 } = group.version;
      const isEverReady = working.has(group.version) || exitsAfter > minUptime;
      if (error === undefined && !(isDeployed && isEverReady))
        violations.push(`honesty: the \`up\` succeeded without ${name}`);
      const othersStopped = /has stopped/.test(error ?? "");
      if (working.has(group.version) && !isDeployed && !othersStopped)
        violations.push(`independence: ${name} was not changed`);
      if (error === undefined && working.has(group.version)) lastWorking[name] = group;
    }
    // The model goes on for two seconds after an `up`, in which a version may exit once more.
    const restarted = [...model().containers.values()].filter(
      (one) =>
        before.get(one.name) !== one && one.restarts > 0 && one.startedAt < Date.now() / 1000 - 3,
    );
    if (error === undefined && restarted.some(({ version }) => version.exitsAfter === 25))
      violations.push("honesty: the `up` succeeded after a restart");
    if (error !== undefined && Object.values(groups).every(({ version }) => working.has(version)))
      violations.push(`a way out: ${error}`);
    expect(violations, `step ${step}`).toEqual([]);
  }
});

test("a member that is ready only after its timeout is named, although it is up when the change ends", async () => {
  await model().up({ groups: { web: web(first), db: db(first) } });
  const error = await model().up({
    groups: { web: web({ startsIn: 58 }), db: db({ startsIn: 40 }) },
  });
  expect(error).toContain("web-1: it or its group was up only after the timeout");
});

test("an `up` that succeeds reports a workload that has exited before it was ready", async () => {
  expect(await up({ web: web({ exitsAfter: 1, exits: 1, only: "web-2" }) })).toBeUndefined();
  expect(model().announced.join()).toContain(
    "have exited before that.\nweb-2: its container exited once",
  );
});
