// What `npm stop` refuses, spares and claims. `support/destroy/appData.test.ts` has the data of apps.
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { backendEnv, type GivenStack, invoke } from "../../support/invoke.ts";
import "../../../cli/stop.ts";
import { removeEmptyStack } from "../../../cli/stack/recovery.ts";
import { deploy } from "../../../cli/pulumi/deploy.ts";
import { runPulumi } from "../../../cli/backend/runPulumi.ts";
import type { RecordedResource } from "../../../lib/naming/resourceTypes.ts";
import { backendName } from "../../../lib/pulumi/backend.ts";
import { labels as stackLabels } from "../support/cluster.ts";
import { FakeEngine } from "../support/fakeEngine.ts";
import { stateOf, types } from "../support/mocks.ts";

vi.mock(import("../../../cli/pulumi/deploy.ts"));
vi.mock(import("../../../cli/backend/runPulumi.ts"), async (original) => ({
  ...(await original()),
  runPulumi: vi.fn(),
}));

// This machine may have a stack of the same name, whose files, agent and kernel limits must stay.
vi.mock(import("node:fs/promises"), async (original) => ({ ...(await original()), rm: vi.fn() }));
vi.mock(import("../../../cli/stack/recovery.ts"));
vi.mock(import("../../../lib/cluster/neighbourTable/limits.ts"));
vi.mock(import("../../../lib/serf/process.ts"), async (original) => ({
  ...(await original()),
  readRunningAgent: () => undefined,
}));
vi.mock(import("../../../lib/serf/stackAgent.ts"), async (original) => ({
  ...(await original()),
  abandonedAgents: () => [],
  findAgents: () => Promise.resolve([]),
}));

const labels = { ...stackLabels, "serf.state": "own", "serf.backend": backendName(backendEnv) };
const [network, config, data] = ["serf-test", "serf-test-config", "serf-test-data"];
const everything = ["seed", network, config, data];

let engine: FakeEngine;
let printed: string[];

/** The state of the stack, with changes to its data volume. */
function stateWith(ofData: Partial<RecordedResource> = {}): RecordedResource[] {
  const objects = [
    [types.provider, "default-engine", "own"],
    [types.container, "seed", "seed"],
    [types.network, "network", network],
    [types.volume, "storage-config", config],
    [types.volume, "storage-data", data],
  ] as const;
  return objects.map(([type, name, id]) => ({
    ...stateOf([[type, name, { id, name: id }]])[0]!,
    id,
    ...(id === data && ofData),
  }));
}

function pulumiExports(resources: readonly RecordedResource[]): void {
  vi.mocked(runPulumi).mockResolvedValue(JSON.stringify({ deployment: { resources } }));
}

beforeEach(() => {
  vi.resetAllMocks();
  [engine, printed] = [new FakeEngine(), []];
  engine.addNetwork(network, { labels });
  for (const volume of [config, data]) engine.addVolume(volume, labels);
  engine.addContainer("seed", { labels: { ...labels, "serf.role": "seed" } });
  vi.spyOn(console, "log").mockImplementation((line: string) => printed.push(line));
  // It removes nothing, as if it had wrongly considered everything deleted.
  vi.mocked(deploy).mockResolvedValue(0);
  vi.mocked(removeEmptyStack).mockResolvedValue(true);
  pulumiExports([]);
});

afterEach(() => vi.restoreAllMocks());

const stop = (given: Omit<GivenStack, "engines"> = {}, ...args: string[]) =>
  invoke("stop", args, { engines: [engine], resources: stateWith(), ...given });
const remaining = () =>
  [...engine.containers, ...engine.networks, ...engine.volumes].map(({ name }) => name);

function expectUntouched(): void {
  expect(engine.changes).toEqual([]);
  expect(deploy).not.toHaveBeenCalled();
  expect(removeEmptyStack).not.toHaveBeenCalled();
}

test("what Pulumi has left of the state is removed, and nothing of another state or stack", async () => {
  const others = { "of-state": { "serf.state": "theirs" }, "of-stack": { "serf.stack": "test-2" } };
  for (const [name, other] of Object.entries(others)) {
    engine.addContainer(name, { labels: { ...labels, ...other, "serf.role": "joiner" } });
    engine.addNetwork(name, { labels: { ...labels, ...other } });
    engine.addVolume(name, { ...labels, ...other });
  }
  // A user's container inherits the labels of the stack's image.
  engine.addContainer("from-image", { labels });
  expect(await stop()).toBe(0);
  const names = Object.keys(others);
  expect(remaining()).toEqual([...names, "from-image", ...names, ...names]);
  expect(printed.at(-1)).toContain("Stack test is removed, and so is its state");
});

test("the removal of a stack without resources is reported", async () => {
  engine = new FakeEngine();
  expect(await stop({ resources: [] })).toBe(0);
  expect(printed.join("\n")).toMatch(/^Stack test has no resources;.*\nStack test is removed/);
});

test("a destroy that fails keeps the state, and nothing is removed behind its back", async () => {
  vi.mocked(deploy).mockResolvedValue(255);
  expect(await stop()).toBe(255);
  expect(removeEmptyStack).not.toHaveBeenCalled();
  expect(remaining()).toEqual(everything);
});

test("a destroy that exits with 0 before it is done is no success", async () => {
  pulumiExports(stateWith());
  await expect(stop()).rejects.toThrow("Pulumi ended before it had removed all of stack test.");
  expect(removeEmptyStack).not.toHaveBeenCalled();
  expect(remaining()).toEqual(everything);
});

test.each([
  ["its configuration", { config: { protect: true } }],
  ["an invalid value in its configuration", { config: { protect: "no" } }],
  ["its state", { resources: stateWith({ protect: true }) }],
  ["its configuration, after the loss of its state", { config: { protect: true }, resources: [] }],
])("a stack that is protected by %s is not removed, even with --yes", async (_, given) => {
  await expect(stop(given, "--yes")).rejects.toThrow("is protected, and nothing was removed");
  expectUntouched();
});

test.each([
  ["its configuration", { config: { retainData: true } }],
  ["its state", { resources: stateWith({ retainOnDelete: true }) }],
  ["its configuration, without a state", { config: { retainData: true }, resources: [] }],
])("the agents' data is retained by %s, but not the keys", async (_, given) => {
  expect(await stop(given, "--yes", "--volumes")).toBe(0);
  expect(remaining()).toEqual([data]);
});

test("the state learns of retainData before Pulumi would delete the volume", async () => {
  const exported = JSON.stringify({ deployment: { resources: stateWith() } });
  vi.mocked(runPulumi).mockResolvedValueOnce(exported);
  await stop({ config: { retainData: true } });
  const { calls, invocationCallOrder } = vi.mocked(runPulumi).mock;
  const [command, , options] = calls[1]!;
  expect(command).toContain("import");
  expect(JSON.parse(options!.input!)).toEqual({
    deployment: { resources: stateWith({ retainOnDelete: true }) },
  });
  expect(deploy).toHaveBeenCalledOnce();
  expect(invocationCallOrder[1]).toBeLessThan(vi.mocked(deploy).mock.invocationCallOrder[0]!);
});

test("a volume that somebody else's has replaced is not left to Pulumi, which knows only its name", async () => {
  engine.volumes.pop();
  engine.addVolume(data, { backup: "1" });
  await expect(stop()).rejects.toThrow(`a volume named ${data} that does not belong to stack test`);
  expectUntouched();
});

test.each([
  ["with", stateWith()],
  ["without", []],
])(
  "a container on the network is reported before anything is removed, %s a state",
  async (_, resources) => {
    engine.addContainer("guest", { addresses: { [network]: "172.30.0.200" } });
    await expect(stop({ resources }, "--yes")).rejects.toThrow(
      `docker network disconnect ${network} guest`,
    );
    expectUntouched();
  },
);

test("a container that index.ts has added to the network is left to Pulumi", async () => {
  engine.addContainer("hello", { addresses: { [network]: "172.30.0.200" } });
  const hello = { ...stateOf([[types.container, "hello", { name: "hello" }]])[0]!, id: "hello" };
  vi.mocked(deploy).mockResolvedValue(255);
  expect(await stop({ resources: [...stateWith(), hello] }, "--yes")).toBe(255);
  expect(engine.changes).toEqual([]);
});

test("what a lost state has left is listed, and removed only with --yes", async () => {
  await expect(stop({ resources: [] })).rejects.toThrow("Nothing was removed.");
  expect(printed.join()).toContain("  - container seed\n");
  expectUntouched();
  expect(await stop({ resources: [] }, "--yes")).toBe(0);
  expect(remaining()).toEqual([]);
});

test("what a state in another backend has is removed only if that state is named", async () => {
  const theirs = { ...labels, "serf.state": "theirs", "serf.backend": "s3://team" };
  engine.addContainer("joiner-1", { labels: { ...theirs, "serf.role": "joiner" } });
  await expect(stop({ resources: [] }, "--yes")).rejects.toThrow("--yes --state theirs` removes");
  expectUntouched();
  expect(await stop({ resources: [] }, "--yes", "--state=theirs")).toBe(0);
  expect(remaining()).toEqual([]);
});

test.each(["serf-test:web-0123456789ab", "sha256:good"])(
  "the built image %s that the stack's file names is kept like data",
  async (image) => {
    const config = { groups: { web: { count: 1, app: { image } } } };
    const built = { config: { Labels: labels } };
    engine.addImage("sha256:good", { names: ["serf-test:web-0123456789ab"], ...built });
    engine.addImage("sha256:bad", { names: ["serf-test:web-ba9876543210"], ...built });
    expect(await stop({ config })).toBe(0);
    expect(engine.images).toMatchObject([{ id: "sha256:good" }]);
    expect(printed.join()).toMatch(/The image serf-test:web-0123456789ab.* is kept like data/);
    // It is no sign of a lost state, which would need --yes.
    expect(await stop({ config, resources: [] })).toBe(0);
    expect(
      await stop({ config: { ...config, retainData: true }, resources: [] }, "--volumes"),
    ).toBe(0);
    expect(engine.images).toHaveLength(1);
    expect(await stop({ config, resources: [] }, "--volumes")).toBe(0);
    expect(engine.images).toEqual([]);
  },
);

test("a state that has moved to another backend is not lost, although its data names this one", async () => {
  engine = new FakeEngine();
  const ofState = { ...stackLabels, "serf.state": "moved" };
  engine.addContainer("seed", { labels: { ...ofState, "serf.role": "seed" } });
  engine.addVolume("serf-test-db-1-data", { ...ofState, "serf.backend": labels["serf.backend"] });
  engine.addVolume("serf-test-lease", {
    ...ofState,
    "serf.owner": "anna",
    "serf.backend": "s3://team",
  });
  await expect(stop({ resources: [] }, "--yes", "--volumes")).rejects.toThrow("--state moved");
  expect(remaining()).toHaveLength(3);
});
