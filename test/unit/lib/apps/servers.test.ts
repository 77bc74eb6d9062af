import { expect, test } from "vitest";
import { isOverdue, mergeServers } from "../../../../lib/apps/servers.ts";

test("an instance's requests are summed across balancers, and it is down if any balancer cannot reach it", () => {
  const server = { backend: "web", member: "web-1", address: "10.0.0.9", port: 80 };
  const up = { ...server, status: "up", check: "", sessions: 3, requests: 5, rate: 1, failed: 2 };
  const down = { ...up, status: "down", check: "Layer4 timeout" };
  expect(mergeServers([[up], [down]])).toEqual([
    { ...down, sessions: 6, requests: 10, rate: 2, failed: 4 },
  ]);
  expect(mergeServers([])).toBeUndefined();
});

test.each([
  [90, 20, false],
  [90, 13, true],
  [365, 30, false],
  [6, 1.5, false],
  [6, 0.5, true],
  [90, -1, true],
])("a certificate for %i days with %d left is overdue: %s", (life, left, expected) => {
  const day = (offset: number) => new Date(offset * 86_400_000).toISOString();
  expect(isOverdue({ host: "a", fault: "", from: day(left - life), until: day(left) }, 0)).toBe(
    expected,
  );
});
