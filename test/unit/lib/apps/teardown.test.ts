// A destroy first saves the data of anonymous volumes, which Docker deletes with their containers.
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { prepareDestroy } from "../../../../lib/apps/teardown.ts";
import { runDocker } from "../../../../lib/docker/engine.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { type FakeContainer, FakeEngine, refusal } from "../../support/fakeEngine.ts";

vi.mock(import("../../../../lib/docker/engine.ts"), async (original) => ({
  ...(await original()),
  runDocker: vi.fn(),
}));
vi.mock(import("../../../../lib/cluster/teardown/teardown.ts"), () => ({
  refuseBlockingContainers: () => Promise.resolve(),
}));

const labels = labelsOf("serf", "test", "own");
const [older, newer] = ["a".repeat(64), "b".repeat(64)];
const named = "serf-test-db-1-data";

let engine: FakeEngine;
/** The volumes of each copy, and whether an instance ran during it. */
let copies: { from: string; to: string; wasRunning: boolean }[];

beforeEach(() => {
  engine = new FakeEngine();
  engine.addContainer("seed", { labels: { ...labels, "serf.role": "seed" } });
  copies = [];
  vi.mocked(runDocker).mockImplementation((_, args) => {
    const [from = "", to = ""] = args.join(" ").match(/(?<=--volume=)[^:]+/g)!;
    const isWriting = ({ volumes, state }: FakeContainer) =>
      volumes["/data"] === from && state === "running";
    copies.push({ from, to, wasRunning: engine.containers.some(isWriting) });
    return Promise.resolve("");
  });
});

afterEach(() => vi.mocked(runDocker).mockReset());

function addInstance(name: string, volume: string, state: FakeContainer["state"]): void {
  const own = { "serf.role": "app", "serf.group": "db", "serf.member": "serf-test-db-1" };
  engine.addContainer(name, { labels: { ...labels, ...own }, volumes: { "/data": volume }, state });
}

const prepare = () => prepareDestroy({ labels, engines: [engine] });

test("an instance is stopped before its data is copied, and the one that ran has the last word", async () => {
  addInstance("serving", newer, "running");
  addInstance("previous", older, "exited");
  await prepare();
  expect(copies).toEqual([
    { from: older, to: named, wasRunning: false },
    { from: newer, to: named, wasRunning: false },
  ]);
});

test("a named volume that a newer container has is not overwritten", async () => {
  addInstance("previous", older, "exited");
  addInstance("newer", named, "exited");
  await prepare();
  expect(copies).toEqual([]);
});

test("the destroy does not go on if a copy fails, or the engine does not say what an instance mounts", async () => {
  addInstance("serving", newer, "running");
  vi.mocked(runDocker).mockRejectedValue(new Error("no space left"));
  await expect(prepare()).rejects.toThrow("no space left");
  engine.answers["GET /containers/serving/json"] = refusal(500, "busy");
  await expect(prepare()).rejects.toThrow("busy");
});
