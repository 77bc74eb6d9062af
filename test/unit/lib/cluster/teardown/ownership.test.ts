// The steps that a plain `pulumi destroy` runs must touch only what their own state has.
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { prepareMember } from "../../../../../lib/cluster/containers/preparation.ts";
import { leaveWithPermit } from "../../../../../lib/cluster/rollout/leave.ts";
import {
  refuseBlockingContainers,
  removeAgentsUsingVolume,
  removeUnrecorded,
} from "../../../../../lib/cluster/teardown/teardown.ts";
import { run } from "../../../../../lib/system/run.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { type FakeContainer, FakeEngine } from "../../../support/fakeEngine.ts";

vi.mock(import("../../../../../lib/system/run.ts"), async (original) => ({
  ...(await original()),
  run: vi.fn(),
}));

const labels = labelsOf("serf", "test", "own");
const [network, config, data] = ["serf-test", "serf-test-config", "serf-test-data"];

let engine: FakeEngine;

beforeEach(() => {
  engine = new FakeEngine();
});

afterEach(() => vi.restoreAllMocks());

function add(name: string, role: string, fields: Partial<FakeContainer> = {}, owner = labels) {
  engine.addContainer(name, { labels: { ...owner, "serf.role": role }, ...fields });
}

const names = (objects: readonly { readonly name: string }[]) => objects.map(({ name }) => name);

test.each([
  ["another state", labelsOf("serf", "test", "theirs")],
  ["a state without an identity", labelsOf("serf", "test")],
  ["another stack", labelsOf("serf", "test-2", "own")],
  ["another project", labelsOf("shop", "test", "own")],
])("no step touches the objects of %s", async (_, owner) => {
  engine.addNetwork(network, { labels: owner });
  add("joiner-1", "joiner", { volumes: { "/config": config } }, owner);
  add("writer", "writer", { state: "created" }, owner);
  const displacing = { volumes: [], volumeLabels: {}, displaces: ["joiner-1"], generation: "1" };
  await prepareMember(engine, { labels, ...displacing }, (_, work) => work());
  await leaveWithPermit(engine, { name: "joiner-1", turn: 0, labels });
  await removeAgentsUsingVolume(engine, { labels, volume: config }, () => Promise.resolve());
  await removeUnrecorded({ labels, engines: [engine] });
  expect(engine.changes).toEqual([]);
});

test("a state without an identity removes nothing that it has not recorded", async () => {
  const unidentified = labelsOf("serf", "test");
  engine.addNetwork(network, { labels: unidentified });
  add("joiner-1", "joiner", { state: "exited" }, unidentified);
  await removeUnrecorded({ labels: unidentified, engines: [engine] });
  expect(engine.changes).toEqual([]);
});

test("the last step spares volumes, and a user's container with the labels of the stack's image", async () => {
  engine.addVolume(data, labels);
  engine.addContainer("own", { labels, state: "exited" });
  add("joiner-1", "joiner", { state: "exited" });
  await removeUnrecorded({ labels, engines: [engine] });
  expect([names(engine.containers), names(engine.volumes)]).toEqual([["own"], [data]]);
});

test("no member is removed if the preparation of a destroy fails", async () => {
  add("seed", "seed", { volumes: { "/config": config } });
  const prepare = () => Promise.reject(new Error("data not saved"));
  await expect(
    removeAgentsUsingVolume(engine, { labels, volume: config }, prepare),
  ).rejects.toThrow("data not saved");
  expect(engine.changes).toEqual([]);
});

test.each([
  ["an engine is removed", `${config}-b`],
  ["members have moved to another volume", config],
])("it is no destroy if %s, so the stack's other containers stay", async (_, volume) => {
  add("leaving", "joiner", { volumes: { "/config": volume } });
  add("staying", "joiner", { volumes: { "/config": `${config}-a` } });
  add("scheduler", "clock");
  const prepare = vi.fn(() => Promise.resolve());
  await removeAgentsUsingVolume(engine, { labels, volume, retainData: false }, prepare);
  expect(names(engine.containers)).toEqual(["staying", "scheduler"]);
  expect(prepare).not.toHaveBeenCalled();
  expect(engine.changes).toContainEqual(expect.stringContaining("/leaving/stop"));
});

test.each<[string, Partial<FakeContainer>]>([
  ["network", { addresses: { [network]: "172.30.0.200" } }],
  ["configuration volume", { volumes: { "/config": config } }],
  ["data volume", { volumes: { "/data": data } }],
])("a container that uses the %s blocks a destroy, unless Pulumi manages it", async (_, uses) => {
  engine.addNetwork(network, { labels });
  for (const volume of [config, data]) engine.addVolume(volume, labels);
  engine.addContainer("guest", { id: "guest-id", ...uses });
  const check = () => refuseBlockingContainers({ labels, engines: [engine], retainData: false });
  vi.mocked(run).mockResolvedValue("{}");
  await expect(check()).rejects.toThrow(/^The cluster was not removed.*\n {2}- .*guest/);
  vi.mocked(run).mockResolvedValue('{"id":"guest-id"}');
  await check();
});
