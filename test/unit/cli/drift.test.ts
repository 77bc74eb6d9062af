// Scheduled jobs act on the exit code of `npm run drift`, so no source of differences may be left out.
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { invoke } from "../../support/invoke.ts";
import "../../../cli/drift.ts";
import type { DriftObservation } from "../../../cli/drift/inspect.ts";
import type { DriftRow } from "../../../cli/drift/rows.ts";
import { listContainers } from "../../../lib/docker/inventory.ts";
import { labelList, workloadLabel } from "../../../lib/naming/labels.ts";
import { labels } from "../support/cluster.ts";
import { FakeEngine } from "../support/fakeEngine.ts";
import { stateOf, types } from "../support/mocks.ts";

const found = vi.hoisted((): { planned: DriftRow[]; observed: Partial<DriftObservation> } => ({
  planned: [],
  observed: {},
}));

vi.mock(import("../../../cli/drift/plannedChanges.ts"), async (original) => ({
  ...(await original()),
  plannedChanges: () => Promise.resolve(found.planned),
}));
vi.mock("../../../cli/drift/topology.ts", () => ({
  topologyOf: () => ({
    inspect: () =>
      Promise.resolve({ containers: [], balancers: [], faults: [], ...found.observed }),
  }),
}));

const own = { ...labels, "serf.state": "own", "serf.role": "joiner" };
const resources = stateOf([
  [types.provider, "default-engine", { id: "own" }],
  [types.container, "web-1", { id: "web-1", name: "web-1" }],
]);
const row: DriftRow = { what: "a thing", declared: "this", found: "that", side: "engine" };

let engine: FakeEngine;
let printed: string[];

beforeEach(() => {
  [engine, printed, found.planned, found.observed] = [new FakeEngine(), [], [], {}];
  engine.addContainer("web-1", { labels: { ...own, [workloadLabel]: "web:1" } });
  vi.spyOn(console, "log").mockImplementation((line: string) => printed.push(line));
  vi.spyOn(console, "error").mockReturnValue();
});

afterEach(() => vi.restoreAllMocks());

test("without differences the exit code is 0", async () => {
  expect(await invoke("drift", [], { engines: [engine], resources })).toBe(0);
  expect(printed).toEqual(["Stack test is as declared, nothing differs."]);
});

test("if no agent answers, there is no verdict", async () => {
  found.observed = { unanswered: ["web-1"] };
  await expect(invoke("drift", ["--json"], { engines: [engine], resources })).rejects.toThrow(
    /could not be determined.*`docker stop web-1`/,
  );
  expect(printed).toEqual([]);
});

test.each<[string, string, () => unknown]>([
  ["a planned change", row.what, () => (found.planned = [row])],
  ["a failure", row.what, () => (found.observed = { faults: [row] })],
  ["an unrecorded container", "container lost", () => engine.addContainer("lost", { labels: own })],
  [
    "a peer",
    "peer other:25000",
    () => (found.observed = { peers: [{ peer: "other:25000", status: "another key" }] }),
  ],
  [
    "a workload",
    "workload of web-1",
    async () => (found.observed = { containers: await listContainers(engine, own) }),
  ],
])("%s alone makes the exit code 1, and nothing is changed", async (_, what, arrange) => {
  await arrange();
  expect(await invoke("drift", ["--json"], { engines: [engine], resources })).toBe(1);
  expect(JSON.parse(printed.join())).toMatchObject([{ what }]);
  expect(engine.changes).toEqual([]);
});

test("without a state, what the engine has is drift, and an empty engine is an error", async () => {
  expect(await invoke("drift", [], { engines: [engine] })).toBe(1);
  await expect(invoke("drift", [], { engines: [new FakeEngine()] })).rejects.toThrow(
    "Stack test is not up",
  );
});

test("the volume with a workload's $SERF_DATA is no drift, although it is not a resource", async () => {
  engine.addVolume("serf-test-data.web.1", own);
  expect(await invoke("drift", [], { engines: [engine], resources })).toBe(0);
  engine.addVolume("serf-test-other", own);
  expect(await invoke("drift", [], { engines: [engine], resources })).toBe(1);
});

test("the advice to delete kept data leaves out the volume of a member whose container is gone", async () => {
  const [declared, surplus] = ["serf-test-db-1-data", "serf-test-db-2-data"];
  for (const name of [declared, surplus]) engine.addVolume(name);
  const volumes = [{ volumeName: declared, containerPath: "/data" }];
  const config = {
    groups: { db: { count: 1, workload: { image: "db:1", volumes: { data: "/data" } } } },
  };
  await invoke("drift", [], {
    engines: [engine],
    config,
    resources: [
      ...resources,
      ...stateOf([
        [
          types.container,
          "db-1",
          { id: "db-1", volumes, labels: labelList({ [workloadLabel]: "db:1" }) },
        ],
      ]),
    ],
  });
  expect(console.error).toHaveBeenCalledExactlyOnceWith(
    expect.stringContaining(`volume rm ${surplus}\``),
  );
});
