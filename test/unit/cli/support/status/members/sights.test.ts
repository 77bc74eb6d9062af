import { expect, test, vi } from "vitest";
import { measureReachability } from "../../../../../../cli/support/status/members.ts";
import type { Member } from "../../../../../../lib/serf/members.ts";
import type { View } from "../../../../../../lib/cluster/membership/views.ts";
import { onlyEngine } from "../../../../support/engines.ts";

const member = (name: string, status: Member["status"] = "alive"): Member => ({
  name,
  status,
  address: "10.0.0.1",
  tags: {},
});

vi.mock("../../../../../../lib/cluster/membership/views.ts", async (original) => ({
  ...(await original<object>()),
  membersSeenBy: ({ name }: View) =>
    name === "silent"
      ? Promise.reject(new Error("no answer"))
      : Promise.resolve([member("a"), member("b", name === "a" ? "failed" : "alive")]),
  withAgent: (_: View, question: (agent: object) => unknown) =>
    question({
      coordinate: (name: string) =>
        name === "c"
          ? Promise.reject(new Error("none"))
          : Promise.resolve({ place: [0, 0], height: 0.0005, adjustment: 0 }),
    }),
}));

test("each member is seen by all responding members, with a round-trip time or the status they report", async () => {
  const views = ["a", "b", "silent"].map((name): View => ({
    kind: "container",
    name,
    engine: onlyEngine,
  }));
  const sights = await measureReachability([member("a"), member("b"), member("c")], views);
  expect(Object.fromEntries(sights)).toEqual({
    a: { b: 1 },
    b: { a: "failed" },
    c: { a: "missing", b: "missing" },
  });
  expect(await measureReachability([member("a")], views.slice(2))).toEqual(new Map());
});
