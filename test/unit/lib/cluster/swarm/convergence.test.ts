import { expect, test } from "vitest";
import { waitForTasks } from "../../../../../lib/cluster/swarm/convergence.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { frame } from "../../../support/fakeEngine/execs.ts";

const labels = labelsOf("serf", "demo");

/** The error for services that Swarm has rolled back. Each has one failed task, with the given log. */
async function errorFor(logs: Readonly<Record<string, string>>): Promise<string> {
  const names = Object.keys(logs);
  const rolledBack = names.map((name) => ({
    ID: name,
    Spec: { Name: name },
    UpdateStatus: { State: "rollback_completed" },
  }));
  const Status = { State: "failed", Err: "failed" };
  const tasks = names.map((name) => ({ ID: name, ServiceID: name, Spec: {}, Status }));
  const engine = new FakeEngine();
  engine.answers["GET /services"] = () => rolledBack;
  engine.answers["GET /tasks"] = () => tasks;
  for (const [name, log] of Object.entries(logs)) {
    engine.answers[`GET /tasks/${name}/logs`] = () => frame(1, Buffer.from(log));
  }
  const services = names.map((name) => ({ name, group: name, replicas: 1, tags: {}, spec: "new" }));
  const input = { network: "serf-demo", labels, services, timeout: 5 };
  return await waitForTasks(engine, input).then(() => "", String);
}

test("a refused change shows the first two logs that are not empty", async () => {
  const error = await errorFor({ seed: "", host: "", joiner: "first", web: "second", db: "third" });
  expect(error).toMatch(/task of joiner ends:\s+first\s+.*task of web ends:\s+second$/);
});
