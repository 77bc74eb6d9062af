import { describe, expect, test } from "vitest";
import { randomNumbers } from "../../../../support/random.ts";
import { type Config, type Group, type Payload, useModel } from "./model.ts";

const model = useModel();

const [v1, v2] = [{ name: "1" }, { name: "2" }];
const failing = { name: "failing", flaw: "fails" } as const;
const breaking = { name: "breaking", flaw: "breaks" } as const;
const web = { count: 3, version: {} };

const having = (payload: Payload) =>
  [...model().containers.values()].filter((one) => one.payload === payload).map(({ name }) => name);

/** The members that get another payload from now on, in order. */
function recordPayloads(): string[] {
  const taken: string[] = [];
  model().onPayload = (name, isWithdrawn) => taken.push(isWithdrawn ? `${name} withdrawn` : name);
  return taken;
}

describe("a changed payload", () => {
  test.each<[string, number | undefined, Group, string]>([
    ["withdraws a member by default", undefined, web, " withdrawn"],
    ["withdraws one with a preStopCommand", 1, { ...web, hasPreStopCommand: true }, " withdrawn"],
    ["withdraws a member that others stand in for", 1, web, " withdrawn"],
    ["withdraws none if all go at once", Infinity, web, ""],
    ["withdraws none with data", Infinity, { ...web, hasQuorum: true }, ""],
  ])("%s", async (_, maxUnavailable, group, how) => {
    const config = { maxUnavailable, groups: { web: group } };
    await model().up({ ...config, payload: v1 });
    const taken = recordPayloads();
    expect(await model().up({ ...config, payload: v2 })).toBeUndefined();
    expect(taken).toEqual(["web-1", "web-2", "web-3"].map((name) => name + how));
    expect(model().steps).toBe("");
  });

  test.each<[Payload, Group, string]>([
    [failing, web, "web-1: for the event deploy, its handler deploy has failed."],
    [failing, { ...web, isPlain: true }, "web-1: for the event deploy, its handler deploy has"],
    [breaking, web, "web-1: its workload is not ready"],
  ])("that is %j reaches one member, and one `up` reverts it", async (payload, group, reason) => {
    const config = { groups: { web: { ...group, count: 8 } } };
    await model().up({ ...config, payload: v1 });
    const error = await model().up({ ...config, payload });
    expect(error).toContain(reason);
    expect(error).not.toContain("startTimeout");
    expect(await model().up({ ...config, payload })).toBeDefined();
    expect(having(payload)).toEqual(["web-1"]);
    expect(await model().up({ ...config, payload: v1 })).toBeUndefined();
    expect(having(v1)).toHaveLength(8);
  });

  test("that takes the member's peers down is reverted, and one that takes the member down does not spread", async () => {
    const config = { maxUnavailable: 1, groups: { web: { ...web, count: 2 } } };
    await model().up({ ...config, payload: v1 });
    for (let attempt = 0; attempt < 2; attempt++)
      await model().up({ ...config, payload: breaking });
    expect(having(breaking)).toEqual(["web-1"]);
    await model().up({ ...config, payload: v1 });
    expect(await model().up({ ...config, payload: { ...v2, flaw: "poisons" } })).toBeDefined();
    expect(await model().up({ ...config, payload: v1 })).toBeUndefined();
    expect(having(v1)).toHaveLength(2);
  });

  test("that fails ends a change in which no member is watched", async () => {
    const config = { maxUnavailable: Infinity, groups: { web: { ...web, isPlain: true } } };
    await model().up({ ...config, payload: v1 });
    expect(await model().up({ ...config, payload: failing })).toContain("deploy has failed");
    expect(await model().up({ ...config, payload: v2 })).toBeUndefined();
    expect(having(v2)).toHaveLength(3);
  });

  test("repairs a plain member that has failed before it reaches the others", async () => {
    const config = { maxUnavailable: 2, groups: { web: { ...web, isPlain: true } } };
    await model().up({ ...config, payload: v1 });
    Object.assign(model().containers.get("web-3")!, { payload: failing, hasHandlerFailed: true });
    const taken = recordPayloads();
    expect(await model().up({ ...config, payload: v2 })).toBeUndefined();
    expect(taken).toEqual(["web-3", "web-1", "web-2"]);
  });

  test("that fails in a replaced plain member keeps the others from being replaced", async () => {
    const groups = () => ({ web: { count: 3, version: {}, isPlain: true } });
    await model().up({ maxUnavailable: 1, groups: groups(), payload: v1 });
    const error = await model().up({ maxUnavailable: 1, groups: groups(), payload: failing });
    expect(error).toContain("web-1: for the event deploy, its handler deploy has failed.");
    expect(model().steps).toBe("web-1");
  });
});

describe("by default", () => {
  const [first, rest] = [
    "web-1",
    "web-2,web-3,web-4 web-5,web-6,web-7 web-8,web-9,web-10 web-11,web-12",
  ];

  test.each([false, true])(
    "a group changes one member, and then a quarter at a time; plain: %s",
    async (isPlain) => {
      const groups = () => ({ web: { count: 12, version: {}, isPlain } });
      await model().up({ groups: groups(), payload: v1 });
      expect(await model().up({ groups: groups(), payload: v1 })).toBeUndefined();
      expect(model().steps).toBe(`${first} ${rest}`);
    },
  );

  test("that holds for a transform, and members without a workload or an event go at once", async () => {
    const groups = () => ({
      web: { count: 12, version: {} },
      a: { count: 3, version: {}, isPlain: true },
    });
    await model().up({ groups: groups() });
    expect(await model().up({ groups: groups(), isUnexpected: true })).toBeUndefined();
    expect(
      model()
        .steps.replace(/,?a-1,a-2,a-3[, ]?/, " ")
        .trim(),
    ).toBe(`${first} ${rest}`);
  });

  test("a canary does not vouch for the payload of the others", async () => {
    const groups = { web: { ...web, count: 12 } };
    await model().up({ groups, payload: v1 });
    expect(await model().up({ groups, payload: breaking, canary: v2 })).toBeDefined();
    expect([having(v2), having(breaking)]).toEqual([["web-1"], ["web-2"]]);
  });
});

test("a canary is tried on one member, is left alone by its promotion, and can be taken back", async () => {
  const groups = { web, solo: { ...web, count: 1 } };
  await model().up({ groups, payload: v1 });
  const taken = recordPayloads();
  const takenBy = async (payload: Payload, canary?: Payload) => {
    expect(await model().up({ groups, payload, canary })).toBeUndefined();
    return taken
      .splice(0)
      .map((name) => name.split(" ")[0])
      .sort();
  };
  expect(await takenBy(v1, v2)).toEqual(["web-1"]);
  expect(await takenBy(v1, v2)).toEqual([]);
  expect(await takenBy(v1)).toEqual(["web-1"]);
  await takenBy(v1, v2);
  expect(await takenBy(v2)).toEqual(["solo-1", "web-2", "web-3"]);
});

test.each([undefined, 1, Infinity])(
  "a handler in the seed waits for the repair of the database that it needs, with a budget of %d",
  async (maxUnavailable) => {
    const groups = { db: { ...web, hasQuorum: true }, web: { ...web, after: ["db"] } };
    const config = { maxUnavailable, groups, hasSeedHandler: true };
    await model().up({ ...config, payload: v1 });
    for (const name of model().membersOf("db")) model().containers.get(name)!.isKilled = true;
    const payload = { ...v2, needs: "db" };
    expect(await model().up({ ...config, payload })).toBeUndefined();
    expect(model().hasRun("seed", payload)).toBe(true);
  },
);

test("a preStopCommand that fails keeps its member, and stops the change", async () => {
  const groups = () => ({ db: { count: 3, version: {}, hasPreStopCommand: true } });
  await model().up({ maxUnavailable: Infinity, groups: groups() });
  model().onPreStop = (name) => name === "db-2" && expect.fail("no replica");
  const error = await model().up({ maxUnavailable: Infinity, groups: groups() });
  expect(error).toMatch(/^db-2 stays, .*no replica\n.*1 of 3 members were changed/s);
  expect(model().steps).toBe("db-1");
});

const firstSeed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const seeds = Array.from({ length: 12 }, (_, index) => firstSeed + index);

test.each(seeds)("the invariants hold in the random walk %d", async (seed) => {
  const random = randomNumbers(seed);
  const pick = <T>(...choices: T[]) => choices[Math.floor(random() * choices.length)]!;
  const maxUnavailable = pick(1, 2, Infinity);
  const groups: Record<string, Group> = {
    plain: { count: 3, version: {}, isPlain: true },
    web: { count: 3, version: {} },
    db: { count: 3, version: {}, hasPreStopCommand: true },
  };
  let payload: Payload = v1;
  await model().up({ maxUnavailable, groups, payload });
  const all = () => Object.keys(groups).flatMap((group) => model().membersOf(group));
  const isUp = (name: string) => {
    const { isKilled = true, payload: own } = model().containers.get(name) ?? {};
    const isPlain = name.startsWith("plain");
    return !isKilled && (isPlain ? model().hasRun(name, own) : model().isReady(name));
  };
  const violations: string[] = [];
  const check = (holds: boolean, invariant: string) => holds || violations.push(invariant);
  let disturbed: string[] = [];
  let stopped: string[] = [];
  const disturb = (name: string) => {
    if (!isUp(name)) return;
    const down = disturbed.filter((other) => !isUp(other));
    check(down.length < maxUnavailable, `${name} goes within the budget, beside ${down.join()}`);
    const [group = ""] = name.split("-");
    const isDueForRepair = (other: string) =>
      !isUp(other) && !disturbed.includes(other) && model().containers.get(other)?.payload?.flaw;
    check(!model().membersOf(group).some(isDueForRepair), `repairs go before ${name}`);
    disturbed.push(name);
  };
  model().onPayload = disturb;
  model().onPreStop = (name) => {
    check(model().membersOf("db").every(isUp), `all serve during the command of ${name}`);
    stopped.push(name);
  };
  model().onTake = (name) => {
    const isPlanned = name.startsWith("db") && isUp(name);
    check(
      stopped.includes(name) === isPlanned,
      `the command precedes only a planned stop: ${name}`,
    );
    disturb(name);
  };
  for (let step = 0; step < 12; step++) {
    const isHealthy = all().every(isUp);
    payload = pick<Payload>(v1, v2, payload, { ...failing }, { ...breaking });
    const group = pick(...Object.keys(groups));
    const accident = pick("image", "kill", "nothing", "nothing");
    if (accident === "image") groups[group] = { ...groups[group]!, version: {} };
    if (accident === "kill") model().containers.get(`${group}-${pick(1, 2, 3)}`)!.isKilled = true;
    [disturbed, stopped] = [[], []];
    const config: Config = { maxUnavailable, groups, payload };
    const error = await model().up(config);
    const where = `step ${step} with ${payload.name} and ${accident} in ${group}: ${error ?? "no error"}`;
    expect(violations, where).toEqual([]);
    expect(error === undefined, where).toBe(payload.flaw === undefined);
    if (error === undefined)
      expect(
        all().filter((name) => !model().hasRun(name, payload) || !isUp(name)),
        where,
      ).toEqual([]);
    else if (isHealthy && accident !== "kill")
      expect(all().filter((name) => !isUp(name)).length, where).toBeLessThanOrEqual(maxUnavailable);
  }
});
