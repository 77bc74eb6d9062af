import { expect, test } from "vitest";
import { waitForTasks } from "../../../../../lib/cluster/swarm/convergence.ts";
import { query } from "../../../../../lib/docker/api.ts";
import { clientEngine } from "../../../../../lib/docker/engine.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { FakeEngine, frame } from "../../../support/fakeEngine.ts";

const labels = labelsOf("serf", "demo");

/** The error for services that Swarm has rolled back. Each has one failed task, with the given log. */
async function errorFor(logs: Readonly<Record<string, string>>): Promise<string> {
  const names = Object.keys(logs);
  const label = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  const filter = query({ filters: { label } });
  const rolledBack = names.map((name) => ({
    ID: name,
    Spec: { Name: name },
    UpdateStatus: { State: "rollback_completed" },
  }));
  const Status = { State: "failed", Err: "failed" };
  const tasks = names.map((name) => ({ ID: name, ServiceID: name, Spec: {}, Status }));
  const logAnswers = Object.entries(logs).map(([name, log]) => {
    const answer = { type: "application/octet-stream", body: frame(1, Buffer.from(log)) };
    return [`GET /v1.41/tasks/${name}/logs?stdout=1&stderr=1&tail=10`, answer] as const;
  });
  const fake = await FakeEngine.start();
  fake.answers = {
    [`GET /v1.41/services?${filter}`]: { body: JSON.stringify(rolledBack) },
    [`GET /v1.41/tasks?${filter}`]: { body: JSON.stringify(tasks) },
    "GET /v1.41/nodes": { body: "[]" },
    ...Object.fromEntries(logAnswers),
  };
  const services = names.map((name) => ({ name, group: name, replicas: 1, tags: {}, spec: "new" }));
  const input = { network: "serf-demo", labels, services, timeout: 5 };
  return await waitForTasks(clientEngine(), input).then(() => "", String);
}

test("a refused change shows the first two logs that are not empty", async () => {
  const error = await errorFor({ seed: "", host: "", joiner: "first", web: "second", db: "third" });
  expect(error).toMatch(/task of joiner ends:\s+first\s+.*task of web ends:\s+second$/);
});
