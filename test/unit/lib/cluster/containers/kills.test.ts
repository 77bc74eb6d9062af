import { expect, test, vi } from "vitest";
import { findKillOfReplaced } from "../../../../../lib/cluster/containers/kills.ts";
import { removeContainers } from "../../../../../lib/cluster/containers/lifecycle.ts";
import { listContainers } from "../../../../../lib/docker/inventory.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import * as printable from "../../../../../lib/output/printable.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

const labels = labelsOf("serf", "test");
const workload = { ...labels, "serf.role": "joiner", "serf.group": "db", "serf.workload": "redis" };
const app = { ...labels, "serf.role": "app", "serf.group": "web", "serf.member": "web-1" };

test("a stop names the apps and workloads that it has had to kill", async () => {
  const printNote = vi.spyOn(printable, "printNote").mockReturnValue();
  const engine = new FakeEngine();
  engine.addContainer("web-1-app", { labels: app, exitCode: 137 });
  engine.addContainer("db-1", { labels: workload, exitCode: 137 });
  engine.addContainer("db-2", { labels: workload, exitCode: 0 });
  engine.addContainer("db-3", { labels: workload, exitCode: 137, state: "exited" });
  await removeContainers(engine, await listContainers(engine, labels));
  expect(printNote.mock.calls.flat().map((note) => note.split(" was killed")[0])).toEqual([
    "groups.web.app.stopTimeout: the container of web-1",
    "groups.db.workload.stopTimeout: db-1",
  ]);
});

test.for([
  [["0", "137"], true],
  [["137", "0"], false],
  [[], false],
] as const)("a replaced workload with the exits %j was killed: %s", async ([codes, isKilled]) => {
  const engine = new FakeEngine();
  engine.addContainer("db-1", { labels: workload });
  engine.answers["GET /events"] = ({ onData }) => {
    for (const exitCode of codes)
      onData!(Buffer.from(`${JSON.stringify({ Actor: { Attributes: { exitCode } } })}\n`));
  };
  const [previous] = await listContainers(engine, labels);
  expect((await findKillOfReplaced(previous!)) !== undefined).toBe(isKilled);
});
