import { expect, test } from "vitest";
import { parseMembers } from "../../../live/support/serfMembers.ts";

const serfOutput = JSON.stringify({
  members: [
    {
      name: "joiner-10",
      addr: "172.30.0.12:7946",
      port: 7946,
      tags: { role: "joiner" },
      status: "alive",
      protocol: { min: 4, max: 5, version: 4 },
    },
    {
      name: "joiner-2",
      addr: "172.30.0.4:7946",
      port: 7946,
      tags: null,
      status: "failed",
      protocol: {},
    },
  ],
});

test("parses Serf's JSON into members in natural order, with addresses without ports", () => {
  expect(parseMembers(serfOutput)).toEqual([
    { name: "joiner-2", address: "172.30.0.4", status: "failed", tags: {} },
    { name: "joiner-10", address: "172.30.0.12", status: "alive", tags: { role: "joiner" } },
  ]);
});

test("an empty list is null in Serf's JSON", () => {
  expect(parseMembers('{"members":null}')).toEqual([]);
});

test("anything else is refused", () => {
  expect(() => parseMembers('{"error":"x"}')).toThrow(SyntaxError);
  expect(() => parseMembers("Error connecting")).toThrow(SyntaxError);
});
