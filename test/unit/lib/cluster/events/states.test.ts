import { expect, test } from "vitest";
import { EventStates } from "../../../../../lib/cluster/events/states.ts";
import type { Answer } from "../../../../../lib/cluster/results/relay.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { runRelay } from "../../../support/fakeMembers.ts";

const succeeded = { Outdated: "", Due: "", Failure: "", HasBegun: true };

type Reply = Partial<Answer> | null;

test.each<[string, Reply, Reply, object | undefined]>([
  ["the hub reaches it", { Declared: succeeded }, null, succeeded],
  ["the hub does not reach it", null, { Declared: succeeded }, succeeded],
  ["the hub is of an earlier version", {}, { Declared: succeeded }, succeeded],
  ["it is of an earlier version", { Declared: null }, {}, undefined],
  ["it does not answer", null, null, undefined],
])("a member's state, if %s", async (_, throughHub, directly, expected) => {
  const engine = new FakeEngine();
  runRelay(engine.addContainer("seed"), () => throughHub);
  runRelay(engine.addContainer("web-1"), () => directly);
  const member = { name: "web-1", address: "10.0.0.3:7373", container: { name: "web-1", engine } };
  const states = new EventStates({ name: "seed", engine });
  expect(await states.read([member]).finally(() => states.close())).toEqual([expected]);
});
