import { expect, test } from "vitest";
import { measureReachability } from "../../../../../cli/status/reachability.ts";
import { containerView } from "../../../../../lib/cluster/membership/views.ts";
import type { Member } from "../../../../../lib/serf/members.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { runAgent } from "../../../support/fakeMembers.ts";

const member = (name: string, status: Member["status"] = "alive"): Member => ({
  name,
  status,
  address: "10.0.0.1",
  tags: {},
});

test("each member is seen by all agents, with a round-trip time, the status they report, or as unknown", async () => {
  const engine = new FakeEngine();
  const Coord = { Vec: [0, 0], Height: 0.0005, Adjustment: 0 };
  for (const name of ["a", "b"]) {
    const seen = [member("a"), member("b", name === "a" ? "failed" : "alive")];
    runAgent(engine.addContainer(name), () => seen).on["get-coordinate"] = ({ answer, body }) =>
      body["Node"] === "c" ? answer("none") : answer("", { Ok: true, Coord });
  }
  engine.addContainer("silent");
  const views = engine.containers.map(({ name }) => containerView({ name, engine }));
  const sights = await measureReachability([member("a"), member("b"), member("c")], views);
  expect(Object.fromEntries(sights)).toEqual({
    a: { b: 1, silent: "unknown" },
    b: { a: "failed", silent: "unknown" },
    c: { a: "missing", b: "missing", silent: "unknown" },
  });
  expect(await measureReachability([member("a")], views.slice(2))).toEqual(
    new Map([["a", { silent: "unknown" }]]),
  );
});
