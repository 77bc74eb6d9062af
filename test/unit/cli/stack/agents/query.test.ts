import { describe, expect, test } from "vitest";
import { agentOrder, explained, tagFilters } from "../../../../../cli/stack/agents.ts";
import { expectationFrom, timeoutFrom } from "../../../../../cli/events/queryTally.ts";

describe("options", () => {
  test("--expect and --timeout", () => {
    expect(["all", "3"].map(expectationFrom)).toEqual(["all", 3]);
    for (const text of ["", "-1", "1.5", "many"]) {
      expect(() => expectationFrom(text)).toThrow(
        `--expect must be a whole number or "all", but is "${text}".`,
      );
    }
    expect(timeoutFrom("0.5")).toBe(0.5);
    for (const text of ["0", "x", "-1", "3601", "1e3"]) {
      expect(() => timeoutFrom(text)).toThrow(
        `--timeout must be a number of seconds above 0 and up to 3600, but is "${text}".`,
      );
    }
  });

  test("--tag matches the whole value", () => {
    expect(tagFilters(["role=a|b", "rack=x=y", "zone="])).toEqual({
      role: "^(?:a|b)$",
      rack: "^(?:x=y)$",
      zone: "^(?:)$",
    });
    expect(() => tagFilters(["role"])).toThrow(
      '--tag must be NAME=REGEXP, for example role=joiner, but is "role"',
    );
    expect(() => tagFilters(["=x"])).toThrow(/--tag must be .*, but is "=x"/);
    expect(() => tagFilters(["role=a", "role=b"])).toThrow(
      '--tag must name each tag once, but names "role" twice; write role=ONE|OTHER.',
    );
  });

  test("an error mentions the expressions if they may be the cause", () => {
    expect(explained("The agent of a closed the connection.", ["role=("])).toMatch(
      /^The agent of a closed the connection\.\nSerf may not .*: --tag role=\($/,
    );
    expect(explained("The agent of a closed the connection.", [])).not.toMatch(/\n/);
    expect(explained("No container runs.", ["role=x"])).toBe("No container runs.");
  });
});

test("the seed is tried first, and the agent that failed last", () => {
  const names = ["serf-a-joiner-10", "serf-a-joiner-2", "serf-a-seed"];
  expect(agentOrder(names)).toEqual(["serf-a-seed", "serf-a-joiner-2", "serf-a-joiner-10"]);
  expect(agentOrder(names, "serf-a-seed")).toEqual([
    "serf-a-joiner-2",
    "serf-a-joiner-10",
    "serf-a-seed",
  ]);
});
