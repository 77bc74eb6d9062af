import { expect, test } from "vitest";
import {
  healthOf,
  type MembersView,
  type PresentMember,
} from "../../../../../lib/cluster/rollout/health.ts";
import type { Member } from "../../../../../lib/serf/members.ts";

const names = ["seed", "a", "b", "c"];

/** All members, of which some do not run. */
const present = (...stopped: readonly string[]): PresentMember[] =>
  names.map((name) => ({ name, isRunning: !stopped.includes(name) }));

/** A member's view: all alive, except for the changes. */
function look(
  viewer: string,
  changes: Readonly<Record<string, Member["status"] | "unknown">> = {},
): MembersView {
  const statuses = Object.entries({
    seed: "alive",
    a: "alive",
    b: "alive",
    c: "alive",
    ...changes,
  });
  const known = statuses.filter(([, status]) => status !== "unknown");
  return {
    viewer,
    seen: new Map(known.map(([name, status]) => [name, { status: status as Member["status"] }])),
  };
}

const silent = (viewer: string): MembersView => ({ viewer, seen: undefined });

/** The members that are not up. */
function problems(views: MembersView[], members = present(), starting: string[] = []) {
  const established = names.filter((name) => !starting.includes(name));
  const observed = healthOf(established, starting, { present: members, views }, new Map());
  const down = [...observed].filter(([, { health }]) => health !== "up");
  return down.map(([name, { health, reason }]) => `${name} ${health}: ${reason!}`);
}

const [failed, unknown] = [{ a: "failed" }, { a: "unknown" }] as const;
const alone = look("a", { seed: "failed", b: "failed", c: "failed" });

test.each<[string, MembersView[], string[]]>([
  ["all see each other", names.map((name) => look(name)), []],
  ["one does not answer", [look("seed"), silent("b")], ["b unknown: its agent does not answer"]],
  [
    "the only one that is asked does not answer",
    [silent("seed")],
    names.map((name) => `${name} unanswered: no agent answers`),
  ],
  ["the views differ", [look("seed", failed), look("b")], ["a disputed: seed sees it as failed"]],
  [
    "a new seed does not know one",
    [look("seed", unknown)],
    ["a disputed: seed sees it as missing"],
  ],
  [
    "one is cut off",
    [look("seed", failed), look("b", failed), alone],
    ["a unready: seed sees it as failed"],
  ],
  [
    "a new member has never heard of a dead one",
    [look("seed", failed), look("c", unknown)],
    ["a unready: seed sees it as failed"],
  ],
])("the members' health when %s", (_, views, expected) => {
  expect(problems(views)).toEqual(expected);
});

test("a stopped member is broken, but a paused one is not", () => {
  const members = present("a", "b").map((member) => ({ ...member, isPaused: member.name === "b" }));
  expect(problems([look("seed")], members)).toEqual([
    "a broken: its container is not running",
    "b paused: its container is paused",
  ]);
});

test.each<[string, MembersView[]]>([
  ["unknown: its agent does not answer", [look("seed"), silent("a")]],
  ["disputed: b sees it as left", [look("seed"), look("b", { a: "left" }), look("a")]],
  ["disputed: seed sees it as missing", [look("seed", unknown), look("a")]],
  [
    "disputed: it does not see b, seed alive",
    [look("seed"), look("a", { seed: "unknown", b: "failed" })],
  ],
])("a new member is %s", (problem, views) => {
  expect(problems(views, present(), ["a"])).toEqual([`a ${problem}`]);
});

test("does not blame the new member for another member's failure, or for members that were already down", () => {
  const views = [look("seed", { c: "failed" }), look("a", { c: "failed" }), look("c", failed)];
  expect(problems(views, present(), ["a"])).toEqual(["c unready: seed sees it as failed"]);
});

test("judges each of several new members by itself", () => {
  const views = [look("seed", { b: "left" }), look("a", { b: "left" }), silent("b")];
  expect(problems(views, present(), ["a", "b"])).toEqual(["b unknown: its agent does not answer"]);
});

test("a member that is cut off does not count against new ones, which have never heard of it", () => {
  const views = [look("seed", unknown), alone, look("b", unknown)];
  const members = present().filter(({ name }) => name !== "c");
  expect(problems(views, members, ["b"])).toEqual(["a disputed: seed sees it as missing"]);
});
