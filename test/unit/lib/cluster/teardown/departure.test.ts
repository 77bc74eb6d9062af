import { expect, test, vi } from "vitest";
import { prepareDestroy } from "../../../../../lib/apps/teardown.ts";
import * as lifecycle from "../../../../../lib/cluster/containers/lifecycle.ts";
import { leaveInOrder } from "../../../../../lib/cluster/membership/convergence.ts";
import {
  removeAllAgents,
  removeAgentsUsingVolume,
} from "../../../../../lib/cluster/teardown/teardown.ts";
import { clientEngine } from "../../../../../lib/docker/engine.ts";
import {
  findContainers,
  listNetworks,
  listOwnContainers,
  listVolumes,
} from "../../../../../lib/docker/inventory.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";

vi.mock(import("../../../../../lib/cluster/containers/lifecycle.ts"));
vi.mock(import("../../../../../lib/docker/inventory.ts"));

const labels = labelsOf("serf", "test");
const [one, two] = ["joiner-1", "joiner-2"].map((name) => ({
  id: name,
  name,
  isRunning: true,
  labels: {},
  published: [],
}));

test("a member leaves alone in its rollout slot, and with all others when the cluster is destroyed", async () => {
  vi.mocked(lifecycle.agentContainers).mockResolvedValue([one!, two!]);
  for (const list of [listNetworks, listVolumes, listOwnContainers])
    vi.mocked(list).mockResolvedValue([]);
  await leaveInOrder(clientEngine(), { name: "joiner-2", turn: 0, labels });
  await removeAllAgents({ labels }, prepareDestroy);
  expect(vi.mocked(lifecycle.removeContainers).mock.calls).toEqual([[[two]], [[one, two]]]);
});

test("given a volume, only the members that read it leave", async () => {
  vi.mocked(lifecycle.removeContainers).mockClear();
  vi.mocked(lifecycle.agentContainers).mockResolvedValue([one!, two!]);
  vi.mocked(findContainers).mockResolvedValue([one!, { ...two!, id: "a guest" }]);
  await removeAgentsUsingVolume(clientEngine(), labels, "serf-test-config-b", prepareDestroy);
  expect(vi.mocked(findContainers).mock.calls).toEqual([[{ volume: ["serf-test-config-b"] }]]);
  expect(vi.mocked(lifecycle.removeContainers).mock.calls).toEqual([[[one]]]);
});
