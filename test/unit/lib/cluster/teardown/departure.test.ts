import { expect, test, vi } from "vitest";
import { prepareDestroy } from "../../../../../lib/apps/teardown.ts";
import * as lifecycle from "../../../../../lib/cluster/containers/lifecycle.ts";
import { leaveInOrder } from "../../../../../lib/cluster/membership/convergence.ts";
import {
  removeAllAgents,
  removeAgentsUsingVolume,
} from "../../../../../lib/cluster/teardown/teardown.ts";
import {
  findContainers,
  listNetworks,
  listOwnContainers,
  listVolumes,
} from "../../../../../lib/docker/inventory.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { onlyEngine } from "../../../support/engines.ts";

vi.mock(import("../../../../../lib/cluster/containers/lifecycle.ts"));
vi.mock(import("../../../../../lib/docker/inventory.ts"));

const labels = labelsOf("serf", "test");
const [one, two] = ["joiner-1", "joiner-2"].map((name) => ({
  id: name,
  name,
  isRunning: true,
  labels: {},
  published: [],
  engine: onlyEngine,
}));

test("a member leaves alone in its rollout slot, and with all others when the cluster is destroyed", async () => {
  vi.mocked(lifecycle.agentContainers).mockResolvedValue([one!, two!]);
  for (const list of [listNetworks, listVolumes, listOwnContainers])
    vi.mocked(list).mockResolvedValue([]);
  await leaveInOrder(onlyEngine, { name: "joiner-2", turn: 0, labels });
  await removeAllAgents({ labels, engines: [onlyEngine] }, prepareDestroy);
  expect(vi.mocked(lifecycle.removeContainers).mock.calls).toEqual([
    [onlyEngine, [two]],
    [onlyEngine, [one, two]],
  ]);
});

test("given a volume, only the members that read it leave", async () => {
  vi.mocked(lifecycle.removeContainers).mockClear();
  vi.mocked(lifecycle.agentContainers).mockResolvedValue([one!, two!]);
  vi.mocked(findContainers).mockResolvedValue([one!, { ...two!, id: "a guest" }]);
  await removeAgentsUsingVolume(onlyEngine, labels, "serf-test-config-b", prepareDestroy);
  expect(vi.mocked(findContainers).mock.calls).toEqual([
    [onlyEngine, { volume: ["serf-test-config-b"] }],
  ]);
  expect(vi.mocked(lifecycle.removeContainers).mock.calls).toEqual([[onlyEngine, [one]]]);
});
