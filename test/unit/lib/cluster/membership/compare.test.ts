import { expect, test } from "vitest";
import type { Member } from "../../../../../lib/serf/members.ts";
import {
  adviceOnWrongTags,
  compareMembers,
  hasFormed,
} from "../../../../../lib/cluster/membership/compare.ts";

function member(name: string, status: Member["status"] = "alive", address = "10.0.0.1"): Member {
  return { name, address, status, tags: { role: "joiner" } };
}

const expected = ["a", "b", "c", "d", "e"].map((name) => ({
  name,
  address: "10.0.0.1",
  tags: { role: "joiner" },
}));

test("a view is correct when exactly the expected members are alive at their addresses", () => {
  const alive = expected.map(({ name }) => member(name));
  expect(compareMembers(expected, alive)).toEqual([]);
  const previous = [member("old", "left"), member("x", "failed")];
  expect(compareMembers(expected, [...alive, ...previous])).toEqual([]);
});

test("a tag that the member has set itself is no difference, but a deleted one is", () => {
  const withTags = (tags: Member["tags"]) =>
    compareMembers(expected.slice(0, 1), [{ ...member("a"), tags }]);
  expect(withTags({ role: "joiner", version: "1.2.3" })).toEqual([]);
  expect(withTags({ version: "1.2.3" })).toMatchObject([{ problem: "wrong tags" }]);
});

test("every discrepancy in a view is reported", () => {
  const seen = [
    member("a", "failed"),
    member("b", "alive", "10.9.9.9"),
    member("c", "leaving"),
    { ...member("e"), tags: { role: "web" } },
    member("x"),
  ];
  expect(compareMembers(expected, seen)).toEqual([
    { name: "a", address: "10.0.0.1", problem: "failed" },
    { name: "b", address: "10.0.0.1", problem: "wrong address" },
    { name: "c", address: "10.0.0.1", problem: "leaving" },
    { name: "d", address: "10.0.0.1", problem: "missing" },
    { name: "e", address: "10.0.0.1", problem: "wrong tags" },
    { name: "x", address: "10.0.0.1", problem: "unexpected" },
  ]);
});

test("a cluster has formed when every view answers and sees what is expected", () => {
  const whole = { error: undefined, differences: [] };
  const missing = { name: "seed", address: "10.0.0.1", problem: "missing" } as const;
  expect(hasFormed([whole, whole])).toBe(true);
  expect(hasFormed([whole, { ...whole, differences: [missing] }])).toBe(false);
  expect(hasFormed([whole, { ...whole, error: "no answer" }])).toBe(false);
  const tags = { ...missing, problem: "wrong tags" } as const;
  expect(hasFormed([{ ...whole, differences: [tags] }])).toBe(false);
});

test("a member without its declared tags is named, with Serf's limit and how to make room", () => {
  const difference = { name: "web-1", address: "10.0.0.2:7946" };
  expect(adviceOnWrongTags([{ ...difference, problem: "failed" }])).toBe("");
  expect(adviceOnWrongTags([{ ...difference, problem: "wrong tags" }])).toMatch(
    /web-1 .* 512 bytes .*serf tags -delete/,
  );
});
