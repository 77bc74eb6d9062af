// An event or a query runs handlers on every member, so it must not reach somebody else's stack of the same name.
import { afterEach, expect, test, vi } from "vitest";
import { invoke } from "../../support/invoke.ts";
import "../../../cli/event.ts";
import "../../../cli/query.ts";
import { labels } from "../support/cluster.ts";
import { FakeEngine } from "../support/fakeEngine.ts";
import { memberIn, runAgent } from "../support/fakeMembers.ts";
import { stateOf, types } from "../support/mocks.ts";

afterEach(() => vi.restoreAllMocks());

function clusterOf(state: string) {
  const engine = new FakeEngine();
  const seed = engine.addContainer("serf-test-seed", {
    labels: { ...labels, "serf.state": state, "serf.role": "seed" },
  });
  const resources = stateOf([[types.provider, "default-engine", {}]]).map((provider) => ({
    ...provider,
    id: "own",
  }));
  return {
    agent: runAgent(seed, () => [memberIn(seed)]),
    given: { engines: [engine] as const, resources },
  };
}

test.each(["event", "query"])("%s sends nothing to the cluster of another state", async (name) => {
  const { agent, given } = clusterOf("theirs");
  await expect(invoke(name, ["deploy"], given)).rejects.toThrow(/^Nothing was sent: /);
  expect(agent.commands).toEqual([]);
});

test("an event is reported as sent only if the agent has accepted it", async () => {
  const printed = vi.spyOn(console, "log").mockReturnValue();
  const { agent, given } = clusterOf("own");
  expect(await invoke("event", ["deploy"], given)).toBe(0);
  agent.on["event"] = ({ answer }) => answer("not now");
  await expect(invoke("event", ["deploy"], given)).rejects.toThrow("not now");
  expect(printed.mock.calls).toEqual([["Event deploy (0 bytes) was sent through serf-test-seed."]]);
});
