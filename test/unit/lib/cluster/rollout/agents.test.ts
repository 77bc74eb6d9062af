import { expect, test, vi } from "vitest";
import { type Config, useModel, type Version } from "./model.ts";

const model = useModel();
const [first, second] = [{}, {}];

const plain = (version: Version, count = 5) => ({ count, version, isPlain: true });
const up = (version: Version, maxUnavailable = 1, more: Partial<Config> = {}) =>
  model().up({ groups: { a: plain(version) }, maxUnavailable, ...more });
const steps = () => model().steps;
const cutOff = (name: string) => void (model().containers.get(name)!.isCutOff = true);

test("a new cluster is not inspected, and one without a change only once", async () => {
  await up(first);
  expect(model().observations).toBe(0);
  await up(first);
  expect(model().observations).toBe(1);
});

test.each([
  [1, "a-1 a-2 a-3 a-4 a-5 seed"],
  [2, "a-1,a-2 a-3,a-4 a-5,seed"],
  [3, "a-1,a-2,a-3 a-4,a-5,seed"],
])("never takes down more than %d at once", async (most, expected) => {
  await up(first);
  expect(await up(second, most, { seedVersion: 1 })).toBeUndefined();
  expect(steps()).toBe(expected);
});

test("a change that the program has not expected takes the same budget, with the seed first", async () => {
  await up(first);
  expect(await up(second, 2, { seedVersion: 1, isUnexpected: true })).toBeUndefined();
  expect(steps()).toBe("seed a-1,a-2 a-3,a-4 a-5");
  expect(model().announced[0]).toBe("seed came up.");
});

test("creates new members first, without waiting, also while one is down that is replaced later", async () => {
  await up(first);
  model().remove("a-4");
  cutOff("a-3");
  expect(await up(second)).toBeUndefined();
  expect(steps()).toBe("a-3 a-1 a-2 a-5");
  expect(model().containers.get("a-4")!.createdAt).toBeLessThan(model().taken.get("a-1")!);
});

test("touches no other member when a new one does not come up", async () => {
  await up(first);
  model().remove("a-4");
  expect(await up({ startsIn: Infinity }, 2)).toMatch(
    /^a-4 stays down.*\na-4: seed sees it as missing/s,
  );
  expect(steps()).toBe("");
});

test("stops at a member that does not come up, and shows its log", async () => {
  await up(first);
  const version = {};
  model().onTake = (name) =>
    name === "a-2" && Object.assign(version, { exitsAfter: 0, only: name });
  expect(await up(version)).toMatch(
    /^The change has stopped: 1 of 5 members were changed .*\na-2: its container exited 3 times\. Its log ends:\n {2}log of a-2\nThe next `up` repairs .*\na-3, a-4, a-5 were not replaced\.$/s,
  );
  expect(steps()).toBe("a-1 a-2");
});

test("stops when another member goes down meanwhile", async () => {
  await up(first);
  model().onTake = () => (model().containers.get("a-5")!.isKilled = true);
  expect(await up(second)).toMatch(
    /^a-5 went down in the meantime\.\nThe change has stopped: 0 of 5/,
  );
  expect(steps()).toBe("a-1");
  expect(model().containers.get("a-5")!.version).toBe(first);
});

test("does not start when other members stay down for too long, and takes one less for each", async () => {
  const groups = (version: Version) => ({ groups: { a: plain(version, 2), b: plain(first, 1) } });
  await up(first, 1, groups(first));
  cutOff("b-1");
  expect(await up(second, 1, groups(second))).toMatch(
    /^b-1 stays down, and maxUnavailable is 1\.\nb-1: seed sees it as failed\.\nBring it up.*\na-1, a-2 were not replaced\.$/s,
  );
  expect(steps()).toBe("");
  await up(second, 2, groups(second));
  expect(steps()).toBe("a-1 a-2");
});

test.each([
  [[], []],
  [["a-2"], ["a-2 came up; 1 of 5 members have been replaced."]],
])("counts only the members that Pulumi has changed: %j", async (targets: string[], messages) => {
  await up(first);
  expect(await up(second, 2, { targets })).toBeUndefined();
  expect(model().announced).toEqual(messages);
});

test("a targeted repair does not wait for another member that is down", async () => {
  await up(first);
  for (const name of ["a-1", "a-2"]) model().containers.get(name)!.isKilled = true;
  expect(await up(first, 1, { targets: ["a-1"] })).toBeUndefined();
});

test("a new member that is left out takes no permit, but one that is missing does", async () => {
  await up(first);
  const partly = { excluded: ["a-6"], hasDependents: true };
  expect(await up(second, 1, { ...partly, groups: { a: plain(second, 6) } })).toBeUndefined();
  expect(steps()).toBe("a-1 a-2 a-3 a-4 a-5");
  model().remove("a-5");
  expect(await up(first, 1, { ...partly, excluded: ["a-5"] })).toContain("a-5 stays down");
  expect(steps()).toBe("");
});

test("takes one of several balancers, whatever else may be down, and none while another is", async () => {
  const groups = (version: Version) => ({
    groups: { lb: { ...plain(version, 2), hasQuorum: true } },
  });
  await up(first, Infinity, groups(first));
  await up(second, Infinity, groups(second));
  expect(steps()).toBe("lb-1 lb-2");
  model().remove("lb-2");
  expect(await up(first, Infinity, groups({ startsIn: Infinity }))).toContain(
    "nobody else would take requests",
  );
  expect(steps()).toBe("");
});

test("an engine that stops answering fails the change only when Pulumi has finished its members", async () => {
  await up(first);
  model().onTake = () => (model().failingRequests = Infinity);
  model().replaceTime = (name) => (name === "a-2" ? 30 : 2);
  expect(await up(second, 2)).toBe("GET: no engine");
  await vi.advanceTimersByTimeAsync(60_000);
  expect([steps(), model().containers.size]).toEqual(["a-1,a-2", 5]);
});

test("a few failed requests delay the change, and do not abort it", async () => {
  await up(first);
  model().onTake = () => (model().failingRequests = 3);
  expect(await up(second)).toBeUndefined();
  expect(steps()).toBe("a-1 a-2 a-3 a-4 a-5");
});
