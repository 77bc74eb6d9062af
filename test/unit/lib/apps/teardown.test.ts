// A destroy first saves the data of anonymous volumes, which Docker deletes with their containers.
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { prepareDestroy } from "../../../../lib/apps/teardown.ts";
import { copyAnonymousVolumes } from "../../../../lib/migrations/anonymousVolumes.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { type FakeContainer, FakeEngine, refusal } from "../../support/fakeEngine.ts";

// test/live/engine/data/unnamedVolumes.test.ts has the copy itself.
vi.mock(import("../../../../lib/migrations/anonymousVolumes.ts"), async (original) => ({
  ...(await original()),
  copyAnonymousVolumes: vi.fn(),
}));
vi.mock(import("../../../../lib/cluster/teardown/teardown.ts"), () => ({
  refuseBlockingContainers: () => Promise.resolve(),
}));

const labels = labelsOf("serf", "test", "own");
const [older, newer] = ["a".repeat(64), "b".repeat(64)];
const named = "serf-test-db-1-data";

let engine: FakeEngine;
const copies = () => vi.mocked(copyAnonymousVolumes).mock.calls.flatMap(([, copies]) => copies);

beforeEach(() => {
  engine = new FakeEngine();
  engine.addContainer("seed", { labels: { ...labels, "serf.role": "seed" } });
});

afterEach(() => vi.mocked(copyAnonymousVolumes).mockReset());

function addInstance(name: string, volume: string, state: FakeContainer["state"]): void {
  const own = { "serf.role": "app", "serf.group": "db", "serf.member": "serf-test-db-1" };
  engine.addContainer(name, { labels: { ...labels, ...own }, volumes: { "/data": volume }, state });
}

const prepare = () => prepareDestroy({ labels, engines: [engine] });

test("of two containers of an instance, the one that runs has its data", async () => {
  addInstance("previous", older, "exited");
  addInstance("serving", newer, "running");
  addInstance("candidate", older, "exited");
  await prepare();
  expect(copies()).toEqual([{ path: "/data", name: newer, target: named }]);
});

test("a named volume that a newer container has is not overwritten", async () => {
  addInstance("previous", older, "exited");
  addInstance("newer", named, "exited");
  await prepare();
  expect(copies()).toEqual([]);
});

test("the destroy does not go on if a copy fails, or the engine does not say what an instance mounts", async () => {
  addInstance("serving", newer, "running");
  vi.mocked(copyAnonymousVolumes).mockRejectedValue(new Error("no space left"));
  await expect(prepare()).rejects.toThrow("no space left");
  engine.answers["GET /containers/serving/json"] = refusal(500, "busy");
  await expect(prepare()).rejects.toThrow("busy");
});
