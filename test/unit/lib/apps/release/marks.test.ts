import { expect, test } from "vitest";
import { openReleases, parseMarks } from "../../../../../lib/apps/release/marks.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

const file = JSON.stringify({ first: true, second: false });

test("the marks say which containers are released, and which are not", () => {
  expect([...parseMarks(file)]).toEqual([
    ["first", true],
    ["second", false],
  ]);
});

test("a missing, truncated or malformed file has no marks", () => {
  const cutOff = Array.from({ length: file.length }, (_, length) => file.slice(0, length));
  for (const text of [undefined, ...cutOff, "null", "true", '"text"', '{"first":"true"}']) {
    expect(parseMarks(text).size, text).toBe(0);
  }
});

test.for([
  ["running released", undefined],
  ["stopped released", undefined],
  ["stopped, running released", undefined],
  ["stopped", "unreleased"],
  ["running released, running", "unfinished"],
  ["running released, running released", "unfinished"],
  ["running released, stopped", "rejected"],
] as const)("a member's containers, oldest first, are: %s", ([description, expected]) => {
  const states = description.split(", ");
  const containers = states.map((state, index) => ({
    id: String(index),
    name: String(index),
    labels: { "serf.group": "web", "serf.member": "web-1" },
    created: index + 1,
    isRunning: state.startsWith("running"),
    published: [],
    engine: new FakeEngine(),
  }));
  const marks = new Map(states.map((state, index) => [String(index), state.endsWith("released")]));
  expect(openReleases(containers, marks)).toEqual({
    unfinished: [],
    unreleased: [],
    rejected: [],
    ...(expected && { [expected]: ["web"] }),
  });
});
