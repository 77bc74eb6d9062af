import { expect, test, vi } from "vitest";
import {
  findServiceFailure,
  type ServiceTraffic,
  waitForTraffic,
} from "../../../../lib/apps/serviceTraffic.ts";
import { waitForTasks } from "../../../../lib/cluster/swarm/convergence.ts";
import type { EngineRequest } from "../../../../lib/docker/api.ts";
import { labels } from "../../support/cluster.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";

vi.mock(import("../../../../lib/cluster/swarm/convergence.ts"), () => ({ waitForTasks: vi.fn() }));

const input: ServiceTraffic = {
  group: "web",
  services: [{ name: "new", group: "web", replicas: 2, tags: {}, spec: "spec" }],
  network: "serf-test",
  labels,
  timeout: 1,
  isBalanced: false,
  check: undefined,
  startTimeout: 1,
  stopTimeout: 1,
};

/** A manager with a service for each key, which runs a task unless it has no replicas. Updates change `replicas`. */
function swarmWith(replicas: Record<string, number>): FakeEngine {
  const Labels = { ...labels, "serf.role": "app", "serf.group": "web" };
  const names = Object.keys(replicas);
  const serviceOf = (ID: string) => ({
    ID,
    Version: { Index: 1 },
    Spec: { Name: ID, Labels, Mode: { Replicated: { Replicas: replicas[ID]! } } },
  });
  const taskOf = (ServiceID: string) => ({
    ServiceID,
    DesiredState: "running",
    Status: { State: "running" },
    Spec: { ContainerSpec: { Labels } },
    NetworksAttachments: [{ Network: { Spec: { Name: input.network } }, Addresses: ["10.0.0.9"] }],
  });
  function answer({ path, body }: EngineRequest) {
    const [, kind, id] = path.split("?")[0]!.split("/");
    if (kind === "nodes") return [];
    if (kind === "tasks") return names.filter((name) => replicas[name]! > 0).map(taskOf);
    if (id === undefined) return names.map(serviceOf);
    if (body)
      replicas[id] = (body as ReturnType<typeof serviceOf>["Spec"]).Mode.Replicated.Replicas;
    return serviceOf(id);
  }
  const engine = new FakeEngine();
  engine.client.request = (request) => Promise.resolve(answer(request));
  return engine;
}

test.each([
  ["is stopped while the previous one runs", { old: 3, new: 2 }, { old: 3, new: 0 }],
  ["stays if no other one runs", { old: 0, new: 2 }, { old: 0, new: 2 }],
])("a service that fails %s", async (_, replicas, expected) => {
  vi.mocked(waitForTasks).mockRejectedValue(new Error("1 of 2 tasks run"));
  await expect(waitForTraffic(swarmWith(replicas), input)).rejects.toThrow("1 of 2 tasks run");
  expect(replicas).toEqual(expected);
});

test("the next `up` starts a service again that a failure has stopped", async () => {
  vi.mocked(waitForTasks).mockResolvedValue({} as never);
  const replicas = { old: 3, new: 0 };
  await waitForTraffic(swarmWith(replicas), input);
  expect(replicas).toEqual({ old: 3, new: 2 });
});

test("an instance is checked from another member when the same `up` replaces the first", async () => {
  const tasks = { expected: [{ address: "10.0.0.9" }], swarm: { tasks: [] } };
  vi.mocked(waitForTasks).mockResolvedValue(tasks as never);
  const engine = new FakeEngine();
  const ofHost = { ...labels, "serf.role": "host" };
  const first = engine.addContainer("host.1", { labels: ofHost });
  first.serve = (_, stdio) => {
    stdio.end("tunnel: failed: connection refused\n");
    first.state = "exited";
    const second = engine.addContainer("host.2", { labels: ofHost });
    second.serve = (_, stdio) => stdio.write("tunnel: connected\n");
  };
  expect(await findServiceFailure(engine, { ...input, check: { port: 80 } })).toBeUndefined();
});

test("an instance that no member can check is not taken for healthy", async () => {
  const tasks = { expected: [{ address: "10.0.0.9" }], swarm: { tasks: [] } };
  vi.mocked(waitForTasks).mockResolvedValue(tasks as never);
  const unchecked = { ...input, check: { port: 80 }, startTimeout: 0 };
  expect(await findServiceFailure(new FakeEngine(), unchecked)).toMatch(
    /^10\.0\.0\.9 cannot be checked, since no member runs on the manager\./,
  );
});
