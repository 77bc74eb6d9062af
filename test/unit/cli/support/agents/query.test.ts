import { describe, expect, test } from "vitest";
import { agentOrder, explained, tagFilters } from "../../../../../cli/support/agents.ts";
import { expectationFrom, QueryTally, timeoutFrom } from "../../../../../cli/support/queryTally.ts";

const payload = new Uint8Array();
const answer = (from: string) => ({ type: "response", from, payload }) as const;

describe("the tally of a query", () => {
  test("is complete when all members have answered, not only acknowledged", () => {
    const tally = new QueryTally(["a", "b"]);
    tally.add({ type: "ack", from: "a", payload });
    tally.add({ type: "ack", from: "b", payload });
    tally.add(answer("a"));
    tally.add(answer("a"));
    expect(tally.isComplete).toBe(false);
    expect(tally.sentence(1.234)).toBe("1 of 2 members answered in 1.23 s, 2 acknowledged.");
    tally.add(answer("b"));
    expect(tally.isComplete).toBe(true);
    expect(tally.summary(0.5)).toEqual({ answered: 2, members: 2, acknowledged: 2, seconds: 0.5 });
  });

  test("counts a member that joined meanwhile", () => {
    const tally = new QueryTally(["a"]);
    tally.add(answer("c"));
    expect(tally.summary(0)).toMatchObject({ answered: 1, members: 2, acknowledged: 1 });
  });

  test("does not wait for members without handlers, unless only they are asked", () => {
    const tally = new QueryTally(["a", "host"], ["host"]);
    tally.add({ type: "ack", from: "host", payload });
    tally.add(answer("a"));
    expect(tally.isComplete).toBe(true);
    expect(tally.shortfall("all")).toBeUndefined();
    expect(tally.summary(0)).toMatchObject({ answered: 1, members: 1, acknowledged: 1 });
    const alone = new QueryTally(["host"], ["host"]);
    alone.add({ type: "ack", from: "host", payload });
    expect(alone.summary(0)).toMatchObject({ answered: 0, members: 1, acknowledged: 1 });
  });

  test("says what is missing", () => {
    const tally = new QueryTally(["a", "b"]);
    tally.add(answer("a"));
    expect(tally.shortfall(0)).toBeUndefined();
    expect(tally.shortfall(1)).toBeUndefined();
    expect(tally.shortfall(3)).toBe("1 answered, --expect 3 requires 3; no answer from b.");
    expect(tally.shortfall("all")).toBe("1 answered, --expect all requires 2; no answer from b.");
    tally.add(answer("b"));
    expect(tally.shortfall("all")).toBeUndefined();
    expect(tally.shortfall(3)).toBe("2 answered, --expect 3 requires 3.");
  });
});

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

test("all members have answered even if the host agent of another stack has not", () => {
  const tally = new QueryTally(["serf-dev-seed.s111111", "serf-dev-host.s222222", "laptop"]);
  const answer = (from: string) => tally.add({ type: "response", from, payload: new Uint8Array() });
  answer("serf-dev-seed.s111111");
  expect(tally.shortfall("all")).toMatch(/requires 2; no answer from laptop\.$/);
  answer("laptop");
  expect(tally.shortfall("all")).toBeUndefined();
  expect(tally.isComplete).toBe(false);
});
