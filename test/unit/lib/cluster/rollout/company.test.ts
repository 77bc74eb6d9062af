// A change that is not alone: interruptions, a user's resources, backups, and members that leave.
import { describe, expect, test, vi } from "vitest";
import { rolloutSteps } from "../../../../../lib/review/rollout.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { type Config, type Group, useModel, type UserResource, type Version } from "./model.ts";
import { prefix } from "./model/config.ts";

const model = useModel();
const [first, second] = [{}, {}];

const db = (version: Version, count = 3): Group => ({ count, version, hasQuorum: true });
const plain = (version: Version, count = 3): Group => ({ count, version, isPlain: true });
const up = (groups: Config["groups"], more: Partial<Config> = {}) =>
  model().up({ groups, maxUnavailable: 1, ...more });
const now = () => Date.now() / 1000;
const container = (name: string) => model().containers.get(name)!;

describe("an interruption", () => {
  test("under `npm start` finishes the member that is under way, and begins no other", async () => {
    await up({ db: db(first) });
    expect(await up({ db: db(second) }, { interruptAt: 1 })).toMatch(
      /^The change was interrupted\. No member was left down\. `npm start` continues it\.\ndb-2, db-3 were not replaced/,
    );
    expect([container("db-1").version, model().isReady("db-1")]).toEqual([second, true]);
  });

  test("of Pulumi names the member that it has deleted", async () => {
    await up({ db: db(first) });
    expect(await up({ db: db(second) }, { cancelAt: 1 })).toMatch(
      /These members may be down: db-1\. `npm start` repairs the cluster/,
    );
    expect(model().containers.has("db-1")).toBe(false);
  });

  test("names no member while the images are built", async () => {
    await up({ a: plain(first) }, { maxUnavailable: Infinity });
    model().buildTime = 10;
    const config = { maxUnavailable: Infinity, cancelAt: 5 };
    expect(await up({ a: plain(second) }, config)).toBe("Pulumi has stopped. ");
  });
});

describe("a user's resource", () => {
  const slow = [{ at: 0, until: 60 }];
  const explanations = () => model().announced.filter((line) => line.startsWith("The members"));

  test("goes before a permit is granted, which sees what has happened meanwhile", async () => {
    await up({ a: plain(first) });
    setTimeout(() => (container("a-3").isKilled = true), 59_500);
    model().onTake = () => expect(container("a-3").isKilled).toBe(false);
    expect(await up({ a: plain(second) }, { userResources: slow })).toBeUndefined();
    expect(explanations()).toEqual([
      expect.stringMatching(/^The members wait up to 120 s for mine, .*dependsOn/),
      "The members no longer wait for your resources.",
    ]);
  });

  test("that waits for a replaced member holds it back for two minutes", async () => {
    await up({ a: plain(first) });
    const [start, until] = [now(), () => model().containers.get("a-3")?.version === second];
    expect(await up({ a: plain(second) }, { userResources: [{ at: 0, until }] })).toBeUndefined();
    expect(model().taken.get("a-1")! - start).toBeCloseTo(120, -1);
    expect(explanations()[1]).toBe("The members no longer wait for mine.");
  });

  test.each([1, Infinity])("does not delay a repair, with a budget of %d", async (most) => {
    await up({ a: plain(first) });
    container("a-2").isKilled = true;
    const [start, until] = [now(), () => model().containers.get("a-2")?.isKilled === false];
    const config = { maxUnavailable: most, userResources: [{ at: 0, until }] };
    expect(await up({ a: plain(first) }, config)).toBeUndefined();
    expect(container("a-2").createdAt - start).toBeLessThan(5);
  });

  test("is not mentioned if no member changes", async () => {
    await up({ a: plain(first) });
    await up({ a: plain(first) }, { userResources: slow });
    expect(model().announced).toEqual([]);
  });

  test.each([1, Infinity])("that fails costs no member, with a budget of %d", async (most) => {
    await up({ a: plain(first) });
    const userResources = [{ at: 1, until: 0.5, fails: true }];
    await up({ a: plain(second) }, { maxUnavailable: most, userResources });
    expect(model().containers.size).toBe(3);
  });
});

describe("a member that a backup pauses", () => {
  test.each([2, Infinity])("is not replaced before it runs, with a budget of %d", async (most) => {
    const web = (version: Version) => ({ web: { count: 3, version } });
    await up({ ...web(first), a: plain(first) });
    model().buildTime = 10;
    const paused = most === Infinity ? "web-1" : "a-1";
    const start = now();
    setTimeout(() => (container(paused).isPaused = true), 5000);
    setTimeout(() => (container(paused).isPaused = false), 40_000);
    expect(
      await up({ ...web(second), a: plain(second) }, { maxUnavailable: most }),
    ).toBeUndefined();
    expect(container(paused).createdAt).toBeGreaterThan(start + 40);
  });
});

test("a version is reverted at the cost of the last ready members only if they are a minority", async () => {
  const web = (version: Version) => ({ web: { count: 3, version } });
  const previous = {};
  await up(web(previous));
  await up(web(second), { targets: ["web-1", "web-2"] });
  Object.assign(previous, { startsIn: Infinity });
  await vi.advanceTimersByTimeAsync(2000);
  expect(await up(web(previous))).toContain("web-1, web-2 were not replaced");
  expect(model().steps).toBe("");
});

test("a permit needs an observation from after the last change, which may have taken a member down", async () => {
  const config = { maxUnavailable: Infinity };
  await up({ db: db(first) }, config);
  // The seed goes first, and takes two seconds.
  setTimeout(() => (container("db-3").isKilled = true), 1000);
  model().onTake = () => expect(container("db-3").isKilled).toBe(false);
  expect(await up({ db: db(second) }, { ...config, seedVersion: 1 })).toBeUndefined();
});

test("a change with which old and new members cannot work together names both ways on", async () => {
  await up({ db: db(first) });
  const password = { poisons: true };
  const error = await up({ db: db(password) });
  expect(error).toMatch(
    /^The change has stopped: db-1 was replaced and is ready, but db-2, db-3, .* run `npm start` again: .* restore the previous/s,
  );
  expect(error).not.toContain("0 of 3");
  expect(await up({ db: db(password) })).toBeUndefined();
});

describe("members that leave", () => {
  const nats = (count: number, version = first) => ({
    nats: { count, version, hasLeaveCommand: true },
  });
  const commands = () => {
    const ran: string[] = [];
    model().onLeaveCommand = (name) => ran.push(name);
    return ran;
  };

  test("run their command from the highest index down, each after the rest is ready again", async () => {
    await up(nats(5));
    const times: number[] = [];
    model().onLeaveCommand = () => {
      times.push(now());
      model().electionUntil = now() + 20;
    };
    expect(await up(nats(2), { maxUnavailable: Infinity })).toBeUndefined();
    expect(model().left).toEqual(["nats-5", "nats-4", "nats-3"]);
    expect(times[1]! - times[0]!).toBeGreaterThan(20);
  });

  test("run it for a removed group, but not for a replacement", async () => {
    await up(nats(2));
    const ran = commands();
    expect([await up(nats(2, second)), ran]).toEqual([undefined, []]);
    expect([await up({}), ran]).toEqual([undefined, ["nats-2", "nats-1"]]);
  });

  test("stay if it fails, until the broken one is removed by hand", async () => {
    await up({ ...nats(5), a: plain(first) });
    container("nats-4").isKilled = true;
    expect(await up(nats(2), { maxUnavailable: Infinity })).toMatch(
      /^In nats-4, groups\.nats\.workload\.leaveCommand cannot run, since the container does not.*`docker rm --force nats-4`.*not left: nats-4, nats-3, a-3, a-2, a-1\.$/s,
    );
    model().remove("nats-4");
    expect([await up(nats(2)), model().left]).toEqual([undefined, ["nats-3", "a-3", "a-2", "a-1"]]);
  });

  test("stay if their preStopCommand fails, and do not run the other", async () => {
    const groups = (count: number) => ({ nats: { ...nats(count).nats, hasPreStopCommand: true } });
    await up(groups(3));
    const ran = commands();
    model().onPreStop = () => expect.fail("no replica");
    expect(await up(groups(2))).toMatch(/^In nats-3, .*preStopCommand has failed:\n.*no replica/);
    expect([model().left, ran]).toEqual([[], []]);
  });

  test("that are broken are named in one command", async () => {
    await up(nats(3));
    for (const name of ["nats-1", "nats-3"]) container(name).isKilled = true;
    expect(await up({})).toContain("`docker rm --force nats-3 nats-1`");
  });

  test("stay if the rest does not become ready again", async () => {
    await up(nats(5));
    model().onLeaveCommand = () => (model().electionUntil = Infinity);
    expect(await up(nats(3))).toMatch(/^The members that stay are not ready.*not left: nats-4\.$/s);
  });

  test("stay after a failed change, and the error says so", async () => {
    await up({ db: db(first, 5) });
    expect(await up({ db: db({ startsIn: Infinity }, 3) })).toContain("so these stay: db-4, db-5.");
    expect(model().left).toEqual([]);
  });
});

const seeds = process.env["SERF_RANDOM_SEED"]
  ? [Number(process.env["SERF_RANDOM_SEED"])]
  : Array.from({ length: Number(process.env["SERF_WALK_STEPS"] ?? 12) }, (_, index) => index + 1);

test.each(seeds)("the invariants hold in the random walk %d", async (seed) => {
  const random = randomNumbers(seed);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
  const moment = () => 0.1 + Math.floor(random() * 80) / 2;
  let groups: Config["groups"] = { db: { ...db({}), hasLeaveCommand: true }, a: plain({}) };
  for (let step = 0; step < 8; step++) {
    const maxUnavailable = pick([1, 1, 2, Infinity]);
    // One undisturbed `up` leads out of whatever the last one has left.
    model().onTake = model().onLeaveCommand = model().onUserResource = () => undefined;
    await vi.advanceTimersByTimeAsync(100_000);
    expect(await up(groups, { maxUnavailable }), `before step ${step}`).toBeUndefined();

    const members = [...model().containers.keys()];
    groups = Object.fromEntries(
      Object.entries(groups).map(([name, group]) => [
        name,
        { ...group, version: pick([{}, {}, group.version]), count: pick([3, 3, 4, 5]) },
      ]),
    );
    const stays = (name: string) =>
      Number(name.split("-")[1]) <= groups[name.split("-")[0]!]!.count;
    const isUp = (name: string) =>
      name.startsWith("db") ? model().isReady(name) : model().containers.has(name);
    const deleted = () => members.filter((name) => stays(name) && !model().containers.has(name));
    const violations: string[] = [];
    const check = (holds: boolean, invariant: string) => holds || violations.push(invariant);

    model().onTake = (name) => {
      const down = members.filter((other) => stays(other) && !isUp(other));
      check(
        down.length < maxUnavailable,
        `budget: ${name} was taken while ${down.join()} were down`,
      );
      check(
        model().runningUserResources === 0,
        `turns: ${name} was taken beside a user's resource`,
      );
      check(!model().containers.get(name)?.isPaused, `backup: ${name} was taken while paused`);
    };
    model().onUserResource = () =>
      check(
        deleted().length === 0,
        `turns: a user's resource began while ${deleted().join()} was deleted`,
      );
    const handedOver: string[] = [];
    const failing = pick([undefined, undefined, "db-4"]);
    model().onLeaveCommand = (name) => {
      check(!stays(name), `leaving: ${name} stays, but ran its command`);
      check(
        model().membersOf("db").every(isUp),
        `leaving: ${name} left while the rest was not ready`,
      );
      if (name === failing) throw new Error("no");
      handedOver.push(name);
    };
    const userResources = Array.from({ length: pick([0, 1, 3]) }, (): UserResource => ({
      at: moment(),
      until: pick([1, 20]),
      fails: random() < 0.2,
    }));
    if (random() < 0.3) {
      // A backup by an earlier version, which does not know the lock.
      const at = moment();
      const running: { isPaused?: boolean }[] = [];
      setTimeout(() => {
        running.push(...[...model().containers.values()].filter(({ group }) => group === "db"));
        for (const found of running) found.isPaused = true;
      }, at * 1000);
      setTimeout(() => running.forEach((found) => (found.isPaused = false)), (at + 15) * 1000);
    }
    const end = pick([{}, { interruptAt: moment() }, { cancelAt: moment() }]);
    model().failingRequests = pick([0, 0, 2]);
    const error = await up(groups, { maxUnavailable, userResources, ...end });

    for (const name of deleted()) {
      check("cancelAt" in end, `${name} was left deleted, although Pulumi was not interrupted`);
      check(
        error?.includes(name) ?? false,
        `honesty: ${name} is down, and not named in ${error ?? ""}`,
      );
    }
    const left = model().left.filter((name) => name.startsWith("db"));
    check(
      left.every((name) => handedOver.includes(name)),
      "leaving: a member left without its command",
    );
    check(
      left.join() === left.toSorted().reverse().join(),
      `leaving: the order was ${left.join()}`,
    );
    expect(violations, `step ${step}`).toEqual([]);
  }
});

// Nothing leaves that a member may still need. A member without a command goes only after all handovers, a group goes before
// those in its `after`, and a member that has been ready goes only once its command has succeeded. Nothing else keeps a member.
test.each(seeds)("groups leave in order, and as reviewed, in the random walk %d", async (seed) => {
  const random = randomNumbers(seed);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
  const groupOf = (member: string) => member.split("-")[0]!;
  for (let step = 0; step < 4; step++) {
    const maxUnavailable = pick([1, 2, Infinity, Infinity]);
    const groups: Record<string, Group> = {};
    for (const letter of ["a", "b", "c", "d"]) {
      const direct = Object.keys(groups).filter(() => random() < 0.4);
      const after = [...new Set(direct.flatMap((name) => [name, ...groups[name]!.after!]))];
      const [count, hasLeaveCommand, hasQuorum] = [pick([1, 2, 3]), random() < 0.5, random() < 0.3];
      groups[pick(["x", "y", "z"]) + letter] = {
        count,
        version: {},
        after,
        hasLeaveCommand,
        hasQuorum,
      };
    }
    model().onLeaveCommand = () => undefined;
    expect(await up(groups, { maxUnavailable })).toBeUndefined();
    if (random() < 0.5) {
      const version = pick([{ startsIn: Infinity }, { exitsAfter: 1 }]);
      groups["broken"] = { count: 2, version, hasLeaveCommand: true, after: [] };
      expect(await up(groups, { maxUnavailable })).toBeDefined();
    }

    const members = [...model().containers.keys()];
    const hasCommand = (member: string) => groups[groupOf(member)]!.hasLeaveCommand!;
    const failing = pick([undefined, pick(members)]);
    model().onLeaveCommand = (name) => {
      if (name === failing || groupOf(name) === "broken") throw new Error("no");
    };
    const error = await up({}, { maxUnavailable });
    const isBlocked = failing !== undefined && hasCommand(failing) && groupOf(failing) !== "broken";
    expect(error !== undefined, error).toBe(isBlocked);
    const { left, graph } = model();
    if (isBlocked) expect(left).not.toContain(failing);
    else expect(left.toSorted()).toEqual(members.toSorted());

    const changes = members.map((name) => ({
      name: prefix + name,
      group: groupOf(name),
      role: "joiner" as const,
      outcome: "leaves" as const,
      reasons: [],
    }));
    const reviewed = rolloutSteps(changes, graph).map((step) => step.map(({ name }) => name));
    const stepOf = (member: string) =>
      reviewed.findIndex((names) => names.includes(prefix + member));
    const precedes = (a: string, b: string) =>
      hasCommand(a) === hasCommand(b)
        ? groups[groupOf(a)]!.after!.includes(groupOf(b))
        : hasCommand(a);
    for (const later of members)
      for (const earlier of members.filter((member) => precedes(member, later))) {
        expect(stepOf(earlier), `${earlier} before ${later}`).toBeLessThan(stepOf(later));
        if (left.includes(later)) expect(left.slice(0, left.indexOf(later))).toContain(earlier);
      }
    expect(left.map(stepOf)).toEqual(left.map(stepOf).toSorted((a, b) => a - b));
    expect(Math.max(...reviewed.map(({ length }) => length))).toBeLessThanOrEqual(maxUnavailable);
    model().onLeaveCommand = () => undefined;
    expect(await up({}, { maxUnavailable })).toBeUndefined();
  }
});
