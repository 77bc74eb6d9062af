import { expect, test } from "vitest";
import {
  ageText,
  type ListedStack,
  planPruning,
  describeExpiry,
  tableOf,
  takeDown,
} from "../../../../cli/stacks/stacks.ts";

const hour = 3600;

const stack = (name: string, changes: Partial<ListedStack>): ListedStack => ({
  name,
  members: 5,
  running: 5,
  created: "2026-11-28T03:00:00.000Z",
  age: 9 * hour,
  owner: "anna",
  ttl: null,
  hasEnded: false,
  state: "here",
  ...changes,
});

const ended = { ttl: "8h", hasEnded: true };
const stacks = [
  stack("dev", { age: 60 * hour, owner: null }),
  stack("pr-12", { ...ended, running: 4 }),
  stack("pr-13", { ...ended, state: "elsewhere", owner: "berta" }),
  stack("pr-14", { ...ended, state: "unreadable" }),
  stack("pr-15", { ttl: "3d", age: null }),
  stack("pr-16", { ttl: "10h" }),
];

test("the list has one stack a line", () => {
  expect(tableOf(stacks)).toBe(
    [
      "STACK  MEMBERS  AGE  OWNER  TTL        STATE",
      "dev    5/5      2d   -      -          here",
      "pr-12  4/5      9h   anna   8h, ended  here",
      "pr-13  5/5      9h   berta  8h, ended  elsewhere",
      "pr-14  5/5      9h   anna   8h, ended  unreadable",
      "pr-15  5/5      -    anna   3d         here",
      "pr-16  5/5      9h   anna   10h        here",
    ].join("\n"),
  );
  expect(tableOf([])).toBe("The engine has no stacks.");
});

test.each([
  [null, "-"],
  [0, "0s"],
  [119, "119s"],
  [120, "2m"],
  [7199, "119m"],
  [7200, "2h"],
  [172_799, "47h"],
  [172_800, "2d"],
])("an age of %s seconds is %s", (seconds, text) => {
  expect(ageText(seconds)).toBe(text);
});

test("only stacks whose ttl has expired are destroyed, if their state is here", () => {
  const { expired, skipped, errors } = planPruning(stacks);
  expect(expired.map(({ name }) => name)).toEqual(["pr-12"]);
  expect(skipped).toEqual([
    "Stack pr-13 of berta is 9h old, and its ttl is 8h. Its state is in another backend, so it is left alone.",
  ]);
  expect(errors).toEqual([
    "Stack pr-14 of anna is 9h old, and its ttl is 8h. Its state cannot be read, so it is left alone; " +
      "`npm stop -- --stack pr-14` says why.",
  ]);
  expect(describeExpiry({ ...stacks[1]!, owner: null })).toBe(
    "Stack pr-12 is 9h old, and its ttl is 8h",
  );
});

test("stacks are destroyed one at a time, and a signal skips the rest", async () => {
  const run = (name: string) => {
    // Like Ctrl-C, which is sent to every process of a terminal.
    if (name === "two") process.emit("SIGINT");
    return Promise.resolve(name === "one" ? 0 : 130);
  };
  expect(await takeDown(["one", "two", "three", "four"], run)).toEqual({
    failed: ["two"],
    left: ["three", "four"],
  });
  expect(await takeDown(["one"], run)).toEqual({ failed: [], left: [] });
});
