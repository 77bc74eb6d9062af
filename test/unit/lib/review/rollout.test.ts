import { expect, test } from "vitest";
import type { MemberChange } from "../../../../lib/review/members.ts";
import { rolloutSteps } from "../../../../lib/review/rollout.ts";
import { memberSummary } from "../../../../lib/review/verdict.ts";
import { deployed, previewOf } from "../../support/review.ts";
import { graphOf } from "./graph.ts";

const change = (name: string, outcome: MemberChange["outcome"]): MemberChange => ({
  name,
  outcome,
  reasons: [],
  group: name.split("-")[0]!,
  role: name.startsWith("joiner") ? "joiner" : (name as "seed" | "host"),
});

const changes = [
  change("seed", "restarts"),
  change("joiner-1", "restarts"),
  change("joiner-2", "restarts"),
  change("joiner-3", "stays"),
  change("joiner-4", "joins"),
  change("joiner-9", "leaves"),
  change("joiner-10", "leaves"),
  change("host", "restarts"),
];

const namesIn = (maxUnavailable?: number) =>
  rolloutSteps(changes, graphOf(changes, maxUnavailable)).map((members) =>
    members.map(({ name }) => name),
  );

test("all at once, but leaving members go last", () => {
  expect(namesIn()).toEqual([
    ["seed", "joiner-1", "joiner-2", "joiner-4", "host"],
    ["joiner-10", "joiner-9"],
  ]);
});

test("without the program's graph, a review promises no order", () => {
  expect(rolloutSteps(changes, undefined)[0]).toHaveLength(5);
});

test("a few at a time: new members, joiners, the seed, the host agent, and leaving members", () => {
  expect(namesIn(1)).toEqual([
    ...[["joiner-4"], ["joiner-1"], ["joiner-2"], ["seed"], ["host"]],
    ...[["joiner-10"], ["joiner-9"]],
  ]);
  expect(namesIn(2)).toEqual([
    ...[["joiner-4"], ["joiner-1", "joiner-2"], ["seed"], ["host"], ["joiner-10", "joiner-9"]],
  ]);
  expect(namesIn(9)).toEqual([
    ...[["joiner-4"], ["joiner-1", "joiner-2", "seed"], ["host"], ["joiner-10", "joiner-9"]],
  ]);
});

test("workloads follow the other members, group by group", () => {
  const names = ["db-1", "db-2", "web-1", "web-2"];
  const workloads = names.map((name): MemberChange => ({
    ...change("joiner", "restarts"),
    name,
    group: name.split("-")[0]!,
  }));
  const all = [change("seed", "restarts"), ...workloads];
  const steps = rolloutSteps(all, graphOf(all, 2, ["db"], names));
  expect(steps.map((members) => members.map(({ name }) => name).join())).toEqual([
    "seed",
    "db-1",
    "db-2",
    "web-1,web-2",
  ]);
});

test("a review has the program's order, not that of the names", async () => {
  const groups = { db: 1, web: { count: 1, app: { image: "nginx", port: 80 } } };
  const config = { joiners: 1, groups, balancer: { port: 8080, count: 2 }, maxUnavailable: 1 };
  const preview = await previewOf(await deployed(config), { ...config, profile: "wan" });
  const { table } = memberSummary(preview);
  expect(
    table
      .slice(1)
      .map(([name]) => name!.replace("serf-test-", ""))
      .join(" "),
  ).toBe("joiner-1 db-1 web-1 balancer-1 balancer-2 seed host");
});

/** The first three columns of the review's table, and its cautions. */
async function reviewOf(before: object, after: object, maxUnavailable?: number) {
  const budget = maxUnavailable === undefined ? {} : { maxUnavailable };
  const config = (groups: object) => ({ joiners: 0, hostAgent: false, groups, ...budget });
  const preview = await previewOf(await deployed(config(before)), config(after));
  const { table, warnings } = memberSummary(preview);
  const rows = table.slice(1).map((row) => row.slice(0, 3).join(" "));
  return [...rows, ...warnings].map((text) => text.replaceAll("serf-test-", ""));
}

test("a renamed group with a host port stops first, which is a caution", async () => {
  const group = { count: 1, workload: { image: "nginx", ports: ["8080:80"] } };
  expect(await reviewOf({ old: group }, { young: group })).toEqual([
    "old-1 leaves at once",
    "young-1 joins at once",
    "old-1 stops before young-1 starts, since they publish the same port. The port is closed meanwhile, and stays closed if young-1 fails.",
  ]);
});

const db = (count: number, more = {}) => ({
  db: { count, workload: { image: "nats", volumes: { data: "/store" }, ...more } },
});
const steps = ["db-3 leaves step 1", "db-2 leaves step 2"];

test("members with data leave one at a time, and a caution says whether they hand it over", async () => {
  expect(await reviewOf(db(3), db(1))).toEqual([
    ...steps,
    "The data of db-2, db-3 is not handed to the members that stay. groups.db.workload.leaveCommand can do that.",
  ]);
  expect(await reviewOf(db(3), db(1, { leaveCommand: "drain" }))).toEqual([
    ...steps,
    "groups.db.workload.leaveCommand runs in each member that leaves: db-2, db-3.",
  ]);
});

test("a removed group has the leaveCommand of the last `up`, and any other that of its settings", async () => {
  const before = db(2, { leaveCommand: "drain" });
  expect((await reviewOf(before, {})).at(-1)).toMatch(/leaveCommand runs in each .*: db-1, db-2/);
  expect((await reviewOf(before, db(1, { leaveCommand: "none" }))).at(-1)).toMatch(/not handed/);
});

test.each([undefined, 2])(
  "with maxUnavailable %s, only the members of a group with volumes leave one at a time",
  async (maxUnavailable) => {
    const web = { count: 1, workload: { image: "nginx" } };
    expect((await reviewOf({ ...db(4), web }, db(1), maxUnavailable)).slice(0, 4)).toEqual([
      ...["web-1 leaves step 1", "db-4 leaves step 1", "db-3 leaves step 2", "db-2 leaves step 3"],
    ]);
  },
);

test("a member is not stopped for its host port before its leaveCommand has run", async () => {
  const group = {
    count: 1,
    workload: { image: "nginx", ports: ["8080:80"], leaveCommand: "drain" },
  };
  await expect(reviewOf({ old: group }, { young: group })).rejects.toThrow(
    "serf-test-young-1 takes a host port of serf-test-old-1, which would stop before its leaveCommand has run.",
  );
});

test("nor is it for a new subnet", async () => {
  const config = (count: number, subnet: string) => ({
    subnet,
    groups: db(count, { leaveCommand: "drain" }),
  });
  const before = await deployed(config(2, "172.30.0.0/24"));
  await expect(previewOf(before, config(1, "172.31.0.0/24"))).rejects.toThrow(
    "so serf-test-db-2 would stop before its leaveCommand has run.",
  );
  await previewOf(before, config(2, "172.31.0.0/24"));
});

test("removed groups leave after all handovers, and in the reverse order of the `after` that they had", async () => {
  const group = (after: string[], more = {}) => ({
    count: 1,
    workload: { image: "nginx", after, ...more },
  });
  const groups = {
    sink: group([], { port: 80 }),
    mid: group(["sink"]),
    a: group(["mid"]),
    q: { ...group(["sink"], { leaveCommand: "drain" }), count: 2 },
  };
  expect((await reviewOf(groups, {})).slice(0, 5)).toEqual(
    ["q-2", "q-1", "a-1", "mid-1", "sink-1"].map(
      (name, index) => `${name} leaves step ${index + 1}`,
    ),
  );
});

test("a release does not stop an app that a leaveCommand comes after", async () => {
  const app = { count: 1, app: { image: "nginx", port: 80 } };
  const q = { count: 1, workload: { image: "nats", after: ["sink"], leaveCommand: "drain" } };
  await expect(reviewOf({ sink: app, other: app, q }, { other: app })).rejects.toThrow(
    "The app sink would stop before the leaveCommand of serf-test-q-1 has run",
  );
  expect((await reviewOf({ sink: app, other: app, q }, { sink: app }))[0]).toBe(
    "q-1 leaves step 1",
  );
});
