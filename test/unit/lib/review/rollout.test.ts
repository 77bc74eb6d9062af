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
  isSerial: false,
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
  rolloutSteps(changes, maxUnavailable, graphOf(changes, maxUnavailable)).map((members) =>
    members.map(({ name }) => name),
  );

test("all at once, but leaving members go last", () => {
  expect(namesIn()).toEqual([
    ["seed", "joiner-1", "joiner-2", "joiner-4", "host"],
    ["joiner-10", "joiner-9"],
  ]);
});

test("without the program's graph, a review promises no order", () => {
  expect(rolloutSteps(changes, 1, undefined)[0]).toHaveLength(5);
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
  const workloads = ["db-1", "db-2", "web-1", "web-2"].map((name): MemberChange => ({
    ...change("joiner", "restarts"),
    name,
    hasWorkload: true,
    group: name.split("-")[0]!,
    isSerial: name.startsWith("db"),
  }));
  const all = [change("seed", "restarts"), ...workloads];
  const steps = rolloutSteps(all, 2, graphOf(all, 2));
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
  const { table } = memberSummary(preview, 1);
  expect(
    table
      .slice(1)
      .map(([name]) => name!.replace("serf-test-", ""))
      .join(" "),
  ).toBe("joiner-1 db-1 web-1 balancer-1 balancer-2 seed host");
});
