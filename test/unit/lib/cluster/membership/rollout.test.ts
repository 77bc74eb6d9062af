import { describe, expect, test } from "vitest";
import {
  describeDown,
  describeStop,
  downMembers,
  isAlreadyDown,
  evaluateStep,
  type MembersView,
  summarizeNames,
  nextBatch,
  type PresentMember,
} from "../../../../../lib/cluster/membership/rollout.ts";
import type { Member } from "../../../../../lib/serf/members.ts";

const names = ["seed", "a", "b", "c"];

/** All members, of which some do not run. */
const present = (...stopped: readonly string[]): PresentMember[] =>
  names.map((name) => ({ name, address: `of ${name}`, isRunning: !stopped.includes(name) }));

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

describe("downMembers", () => {
  test.each<[string, PresentMember[], MembersView[], string[]]>([
    ["none when all run and see each other", present(), names.map((name) => look(name)), []],
    ["those that do not run", present("a"), [look("seed")], ["a"]],
    ["those that do not answer", present(), [look("seed"), silent("b")], ["b"]],
    ["one that one sees as failed", present(), [look("seed"), look("a", { c: "failed" })], ["c"]],
    ["one that a new seed does not know", present(), [look("seed", { a: "unknown" })], ["a"]],
  ])("are %s", (_, members, views, expected) => {
    expect(downMembers({ present: members, views })).toEqual(expected);
  });
});

describe("isAlreadyDown", () => {
  const [failed, unknown] = [{ a: "failed" }, { a: "unknown" }] as const;
  test.each<[boolean, string, PresentMember[], MembersView[]]>([
    [true, "does not exist", present().slice(0, 1), [look("seed")]],
    [true, "does not run", present("a"), [look("seed")]],
    [true, "is disconnected from all others", present(), [look("seed", failed), look("a")]],
    [
      true,
      "is dead, of which a new member has never heard",
      present(),
      [look("seed", failed), look("c", unknown)],
    ],
    [false, "is alive", present(), [look("seed")]],
    [
      false,
      "one member sees as failed, but another does not",
      present(),
      [look("seed", failed), look("b")],
    ],
    // A seed that was just replaced knows no other member, although all may be alive.
    [false, "the only member that was asked does not know", present(), [look("seed", unknown)]],
    [false, "is not reported on by any member", present(), [silent("seed")]],
  ])("is %s for a member that: %s", (expected, _, members, views) => {
    expect(isAlreadyDown("a", { present: members, views })).toBe(expected);
  });
});

describe("nextBatch", () => {
  const waiting = ["a", "b", "c"];
  const next = (
    maxUnavailable: number,
    views: MembersView[],
    { some = waiting, members = present(), balancers = [] as string[] } = {},
  ) => nextBatch(some, { present: members, views }, { maxUnavailable, serial: balancers });

  test("takes as many as may be down, one less for each that is down already", () => {
    expect(next(1, [look("seed")])).toEqual(["a"]);
    expect(next(2, [look("seed")])).toEqual(["a", "b"]);
    expect(next(1000, [look("seed")])).toEqual(waiting);
    const some = ["a", "b"];
    expect(next(2, [look("seed"), silent("c")], { some })).toEqual(["a"]);
    expect(next(1, [look("seed"), silent("c")], { some })).toEqual([]);
  });

  test("takes first all members that are down anyway, and no others", () => {
    const members = present("c").filter(({ name }) => name !== "b");
    expect(next(1, [look("seed")], { members })).toEqual(["b", "c"]);
  });

  test("takes one of several balancers, whatever else may be down, and none while another is", () => {
    const balancers = ["a", "b"];
    expect(next(Infinity, [look("seed")], { balancers })).toEqual(["a", "c"]);
    const views = [look("seed"), silent("a")];
    expect(next(Infinity, views, { balancers, some: ["b", "c"] })).toEqual(["c"]);
  });

  test("does not trust the view of a seed that knows no other member", () => {
    expect(next(2, [look("seed", { a: "unknown", b: "unknown", c: "unknown" })])).toEqual([]);
  });
});

describe("evaluateStep", () => {
  const judge = (views: MembersView[], members = present(), excused: readonly string[] = []) => {
    const { failures, lost } = evaluateStep(["a"], { present: members, views }, excused);
    return { failures: Object.fromEntries(failures), lost };
  };
  const nothing = { failures: {}, lost: [] };

  test("finds nothing when all see each other alive", () => {
    expect(judge([look("seed"), look("a"), look("b")])).toEqual(nothing);
  });

  test.each<[string, MembersView[], PresentMember[]]>([
    ["its container is not running", [look("seed")], present("a")],
    ["its container is not running", [look("seed")], present().slice(0, 1)],
    ["its agent does not answer", [look("seed"), silent("a")], present()],
    ["b sees it as left", [look("seed"), look("b", { a: "left" }), look("a")], present()],
    ["seed sees it as missing", [look("seed", { a: "unknown" }), look("a")], present()],
    [
      "it does not see b, seed alive",
      [look("seed"), look("a", { seed: "unknown", b: "failed" })],
      present(),
    ],
  ])("reports that a new member %s", (problem, views, members) => {
    expect(judge(views, members)).toEqual({ failures: { a: problem }, lost: [] });
  });

  test("does not blame the new member for another member's failure, or for members that were already down", () => {
    const views = [look("seed", { c: "failed" }), look("a", { c: "failed" })];
    expect(judge(views)).toEqual({ failures: {}, lost: ["c"] });
    expect(judge(views, present(), ["c"])).toEqual(nothing);
    const blind = [look("seed"), look("a"), look("c", { a: "failed" })];
    expect(judge(blind, present(), ["c"])).toEqual(nothing);
  });

  test("judges each of several new members by itself", () => {
    const views = [look("seed", { b: "left" }), look("a", { b: "left" }), silent("b")];
    const { failures, lost } = evaluateStep(["a", "b"], { present: present(), views }, []);
    expect([...failures]).toEqual([["b", "its agent does not answer"]]);
    expect(lost).toEqual([]);
  });
});

test("summarizeNames lists the first of many, ordered by index", () => {
  const many = [10, 2, 1, 4, 3].map((index) => `joiner-${index}`);
  expect(summarizeNames(many)).toBe("joiner-1, joiner-2, joiner-3, joiner-4 and 1 more");
  expect(summarizeNames(many.slice(0, 2))).toBe("joiner-2, joiner-10");
});

test("describeDown lists the members that are down, the setting and its value", () => {
  const rolling = { maxUnavailable: 1, timeout: 60 };
  expect(describeDown(["b"], rolling)).toBe(
    "b has been down for 60 s, and maxUnavailable is 1. Bring it up first, for example with `up` and the previous " +
      "configuration.",
  );
  expect(describeDown(["a", "b"], rolling)).toMatch(/^a, b have been down for 60 s/);
});

test("describeStop says how far the change got, which member failed, and why", () => {
  const failures = [
    { name: "b", reason: "its agent does not answer", log: "one\ntwo" },
    { name: "c", reason: "no memory", log: "" },
  ];
  expect(describeStop({ failures, lost: ["seed"], wanted: 5, changed: 1 })).toBe(
    [
      "seed went down in the meantime.",
      "The change has stopped: 1 of 5 members were replaced successfully, and no further member was touched. The next `up` " +
        "repairs the cluster, with this configuration or the previous one.",
      "b did not come up: its agent does not answer.",
      "Its log ends:",
      "  one",
      "  two",
      "c did not come up: no memory.",
    ].join("\n"),
  );
  expect(describeStop({ failures: [], lost: [], wanted: 1, changed: 0 })).toContain(
    "0 of 1 member was replaced",
  );
});
