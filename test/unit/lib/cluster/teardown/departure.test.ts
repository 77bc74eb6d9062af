import { setTimeout } from "node:timers/promises";
import { beforeEach, expect, test, vi } from "vitest";
import { prepareDestroy } from "../../../../../lib/apps/teardown.ts";
import { leaveWithPermit } from "../../../../../lib/cluster/rollout/leave.ts";
import {
  removeAllAgents,
  removeAgentsUsingVolume,
} from "../../../../../lib/cluster/teardown/teardown.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

vi.mock(import("../../../../../lib/system/run.ts"), async (original) => ({
  ...(await original()),
  pause: () => setTimeout(10),
}));

const labels = labelsOf("serf", "test");
let engine: FakeEngine;

beforeEach(() => {
  engine = new FakeEngine();
  for (const [name, volume] of [
    ["joiner-1", "serf-test-config-b"],
    ["joiner-2", "serf-test-config"],
  ] as const) {
    engine.addContainer(name, {
      labels: { ...labels, "serf.role": "joiner" },
      volumes: { "/config": volume },
    });
  }
});

const remaining = () => engine.containers.map(({ name }) => name);

test("a member leaves alone in its rollout slot, and with all others when the cluster is destroyed", async () => {
  engine.addContainer("joiner-3", { labels: { ...labels, "serf.role": "joiner" } });
  await leaveWithPermit(engine, { name: "joiner-2", turn: 0, labels });
  expect(remaining()).toEqual(["joiner-1", "joiner-3"]);
  await removeAllAgents({ labels, engines: [engine] }, prepareDestroy);
  expect(remaining()).toEqual([]);
});

test("given a volume, only the members that read it leave", async () => {
  engine.addContainer("a guest", { volumes: { "/config": "serf-test-config-b" } });
  await removeAgentsUsingVolume(engine, { labels, volume: "serf-test-config-b" }, prepareDestroy);
  expect(remaining()).toEqual(["joiner-2", "a guest"]);
});

test.each([
  [["proxy"], []],
  [
    ["app", "proxy"],
    ["app", "proxy"],
  ],
])("of the running containers %j, %j outlive the members", async (roles, kept) => {
  engine.containers.shift();
  for (const role of roles) engine.addContainer(role, { labels: { ...labels, "serf.role": role } });
  await removeAgentsUsingVolume(engine, { labels, volume: "serf-test-config" }, () =>
    Promise.resolve(),
  );
  expect(remaining()).toEqual(kept);
});
