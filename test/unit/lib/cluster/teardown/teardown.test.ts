import { expect, test } from "vitest";
import { removeUnrecorded } from "../../../../../lib/cluster/teardown/teardown.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

const labels = labelsOf("serf", "test", "own");

test("the last step of a destroy does nothing while a member runs on any engine, and spares an app's data", async () => {
  const engines = [new FakeEngine("a"), new FakeEngine("b")] as const;
  const [a, b] = engines;
  a.addNetwork("serf-test", { labels });
  a.addContainer("writer", { labels: { ...labels, "serf.role": "writer" }, state: "created" });
  b.addContainer("app", { labels: { ...labels, "serf.role": "app" }, state: "exited" });
  const joiner = b.addContainer("joiner", { labels: { ...labels, "serf.role": "joiner" } });
  await removeUnrecorded({ labels, engines });
  expect([a.changes, b.changes]).toEqual([[], []]);
  joiner.state = "exited";
  await removeUnrecorded({ labels, engines });
  expect([a.containers, a.networks, b.containers]).toMatchObject([[], [], [{ name: "app" }]]);
});
