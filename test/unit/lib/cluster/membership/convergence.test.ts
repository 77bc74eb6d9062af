import { expect, test } from "vitest";
import {
  adviceOnLargeCluster,
  describeStates,
  failingMembers,
  membersWithWrongTags,
} from "../../../../../lib/cluster/membership/convergence.ts";
import type { Difference, ViewState } from "../../../../../lib/cluster/membership/compare.ts";
import { onlyEngine } from "../../../support/engines.ts";

function state(name: string, differences: readonly Difference[], error?: string): ViewState {
  return { view: { kind: "container", name, engine: onlyEngine }, members: [], differences, error };
}

const lost: Difference = { name: "b", address: "10.0.0.3", problem: "failed" };
const mistagged: Difference = { name: "c", address: "10.0.0.4", problem: "wrong tags" };
const unexpected: Difference = { name: "x", address: "10.0.0.9", problem: "unexpected" };

test("a cluster that has not formed is described by what each view is missing", () => {
  const expected = ["seed", "b", "c"].map((name) => ({ name, address: "10.0.0.2", tags: {} }));
  const states = [state("seed", [lost]), state("c", [], "no connection\nat line 1")];
  expect(describeStates({ expected, profile: "lan", timeout: 60 }, states).split("\n")).toEqual([
    "The cluster of 3 has not formed within 60 s (setting convergenceTimeout):",
    "SEEN BY  MEMBER  ADDRESS   PROBLEM",
    "seed     b       10.0.0.3  failed",
    "c        -       -         no answer: no connection",
  ]);
});

test("the logs are from members that do not respond, or that others do not see as expected", () => {
  const states = [state("seed", [lost, unexpected]), state("b", [lost]), state("c", [], "silent")];
  expect(failingMembers(states)).toEqual(["b", "c"]);
});

test("members whose tags differ from the configuration are reloaded once, however many views report them", () => {
  expect(membersWithWrongTags([state("seed", [lost, mistagged]), state("b", [mistagged])])).toEqual(
    ["c"],
  );
});

test("a large cluster that does not form gets a hint about the profile wan, unless it is set", () => {
  expect(adviceOnLargeCluster(99, "lan")).toBe("");
  const expected = Array.from({ length: 100 }, () => ({ name: "b", address: "", tags: {} }));
  expect(describeStates({ expected, profile: "lan", timeout: 60 }, [])).toMatch(
    /\n100 agents .*`pulumi config set profile wan` \(profile is lan\)/,
  );
  expect(adviceOnLargeCluster(100, "wan")).toBe("");
});
