// Monitoring acts on the exit code of `npm run status`, so each kind of failure of the cluster must reach it.
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { invoke } from "../../support/invoke.ts";
import "../../../cli/status.ts";
import type { DriftObservation } from "../../../cli/drift/inspect.ts";
import { engineRow } from "../../../cli/drift/rows.ts";
import { listContainers } from "../../../lib/docker/inventory.ts";
import { workloadLabel } from "../../../lib/naming/labels.ts";
import { keyringPath, ownKeyringPath } from "../../../lib/serf/config.ts";
import { keyringFile } from "../../../lib/serf/keyring.ts";
import { composeLabels } from "../lib/apps/compose/converted.ts";
import { labels } from "../support/cluster.ts";
import { resources } from "../support/deployed.ts";
import { FakeEngine } from "../support/fakeEngine.ts";
import { runAgent } from "../support/fakeMembers.ts";
import { stateOf, types } from "../support/mocks.ts";

const stack = vi.hoisted(() => ({ isComplete: true, observed: {} }));

vi.mock("../../../cli/drift/topology.ts", () => ({
  topologyOf: () => ({
    isComplete: stack.isComplete,
    inspect: () => Promise.resolve(stack.observed),
    readReleases: () => Promise.resolve({}),
    listVolumes: () => Promise.resolve(undefined),
  }),
}));

let engine: FakeEngine;
let printed: string[];

beforeEach(() => {
  [engine, printed, stack.isComplete] = [new FakeEngine(), [], true];
  vi.spyOn(console, "log").mockImplementation((line: string) => printed.push(line));
});

afterEach(() => vi.restoreAllMocks());

function statusWith(found: Partial<DriftObservation>, config = {}): Promise<number> {
  stack.observed = { expected: [], containers: [], views: [], balancers: [], faults: [], ...found };
  return invoke("status", [], { engines: [engine], resources, config });
}

test("a stack without failures is healthy", async () => {
  expect(await statusWith({ peers: [{ peer: "other:25000", status: "joined" }] })).toBe(0);
});

test("drift makes it unhealthy", async () => {
  expect(await statusWith({ faults: [engineRow("container seed", "running", "exited")] })).toBe(1);
  expect(printed.join()).toMatch(/container seed.*exited/);
});

test("a container of the imported project makes it unhealthy until it is retired", async () => {
  const old = engine.addContainer("shop-db-1", {
    labels: composeLabels("db"),
    state: "exited",
    restartPolicy: "always",
  });
  expect(await statusWith({}, { importedFrom: "shop" })).toBe(1);
  expect(printed.join()).toContain("docker update --restart=no shop-db-1");
  old.restartPolicy = "no";
  expect(await statusWith({}, { importedFrom: "shop" })).toBe(0);
});

test("a peer that is not joined makes it unhealthy", async () => {
  expect(await statusWith({ peers: [{ peer: "other:25000", status: "another key" }] })).toBe(1);
  expect(printed.join()).toContain("The peer other:25000 has another gossip key.");
});

test("a key that another stack has replaced makes it unhealthy", async () => {
  const files = { [keyringPath]: keyringFile(["old"]), [ownKeyringPath]: keyringFile(["old"]) };
  runAgent(
    engine.addContainer("seed", { labels: { ...labels, "serf.role": "seed" } }),
    () => [],
    files,
  );
  const found = { containers: await listContainers(engine, labels), others: [] };
  expect(await statusWith(found)).toBe(0);
  files[ownKeyringPath] = keyringFile(["new"]);
  expect(await statusWith(found)).toBe(1);
  expect(printed.join()).toMatch(
    /gossipKey is out of date.*config set --stack \S+ --secret gossipKey/,
  );
});

test("a workload that is not ready makes it unhealthy, and the table counts those that are", async () => {
  const expected = ["web-1", "web-2", "web-3"].map((name, index) => {
    engine.addContainer(name, {
      labels: { ...labels, "serf.role": "joiner", [workloadLabel]: "web:1" },
      state: index === 2 ? "exited" : "running",
      run: () => (index === 0 ? "its workload has only just started" : ""),
    });
    return { name, address: "", tags: { role: "web" } };
  });
  expect(await statusWith({ expected, containers: await listContainers(engine, labels) })).toBe(1);
  expect(printed.join()).toContain("The workload of web-1 has only just started");
  expect(printed.join()).toMatch(/MEMBERS +READY.*\nweb +0 of 3 +1 of 3\n/);
});

test("a stack whose first `up` has not completed lists its containers", async () => {
  stack.isComplete = false;
  await expect(statusWith({})).rejects.toThrow("The first `up` of stack test has not completed");
  engine.addContainer("serf-test-seed", { labels: { ...labels, "serf.group": "seed" } });
  await expect(statusWith({})).rejects.toThrow(/^seed +running$/m);
});

test("a stack is not up only if a killed first `up` has left nothing on the engine", async () => {
  stack.isComplete = false;
  const [provider] = stateOf([[types.provider, "default-engine", {}]]);
  const given = { engines: [engine], resources: [{ ...provider!, id: "own" }] } as const;
  await expect(invoke("status", [], given)).rejects.toThrow("Stack test is not up");
  engine.addContainer("seed", { labels: { ...labels, "serf.state": "own", "serf.role": "seed" } });
  await expect(invoke("status", [], given)).rejects.toThrow("has not completed");
});
