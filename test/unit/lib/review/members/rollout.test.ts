import { expect, test } from "vitest";
import { type MemberChange, rolloutSteps } from "../../../../../lib/review/members.ts";

const change = (name: string, outcome: MemberChange["outcome"]): MemberChange => ({
  name,
  outcome,
  reasons: [],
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
  rolloutSteps(changes, maxUnavailable).map((members) => members.map(({ name }) => name));

test("all at once, but leaving members go last", () => {
  expect(namesIn()).toEqual([
    ["joiner-4", "seed", "joiner-1", "joiner-2", "host"],
    ["joiner-9", "joiner-10"],
  ]);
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
    workloadOf: name.split("-")[0]!,
    isNext: name === "db-2",
  }));
  const steps = rolloutSteps([change("seed", "restarts"), ...workloads], 2);
  expect(steps.map((members) => members.map(({ name }) => name).join())).toEqual([
    "seed",
    "db-1",
    "db-2",
    "web-1,web-2",
  ]);
});
