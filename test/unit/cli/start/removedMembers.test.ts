import { expect, test } from "vitest";
import { announceMissedLeaves } from "../../../../cli/start/removedMembers.ts";
import { openInContainer } from "../../../../lib/serf/open.ts";
import { stackWith } from "../../../support/invoke.ts";
import { labels } from "../../support/cluster.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { runAgent } from "../../support/fakeMembers.ts";
import { stateOf, types } from "../../support/mocks.ts";

test("a leave is announced only for members that the `up` has removed, so it hides no failure", async () => {
  const engine = new FakeEngine();
  const recorded = {
    "serf-test-seed": "alive",
    "serf-test-host": "failed",
    "serf-test-joiner-1": "failed",
    "serf-test-joiner-2": "failed",
    "serf-test-joiner-3": "alive",
    "serf-test-joiner-4": "left",
  } as const;
  const members = Object.entries({ ...recorded, guest: "failed" } as const).map(
    ([name, status]) => ({ name, status, address: "10.9.0.2", tags: {} }),
  );
  const agent = runAgent(engine.addContainer("serf-test-seed", { labels }), () => members);
  engine.addContainer("serf-test-joiner-1", { labels, state: "exited" });
  const resources = stateOf(Object.keys(recorded).map((name) => [types.container, name, { name }]));
  const rpc = await openInContainer(engine, "serf-test-seed");
  await announceMissedLeaves(stackWith({ engines: [engine], resources }), rpc);
  await rpc.close();
  const leaves = agent.requests.filter(({ command }) => command === "force-leave");
  expect(leaves.map(({ body }) => body["Node"])).toEqual([
    "serf-test-joiner-2",
    "serf-test-joiner-3",
  ]);
});
