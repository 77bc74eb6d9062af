import { beforeEach, expect, test } from "vitest";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { query } from "../../../../lib/docker/api.ts";
import { readSwarm, requireLeader } from "../../../../lib/docker/swarm.ts";
import { FakeEngine, refusal } from "../../support/fakeEngine.ts";

let engine: FakeEngine;

beforeEach(() => {
  engine = new FakeEngine();
});

test("the next leader is waited for", async () => {
  engine.nodes = [{ name: "manager" }];
  engine.answers["GET /nodes"] = (request) => {
    delete engine.answers["GET /nodes"];
    refusal(500, "The swarm does not have a leader.")(request);
  };
  await requireLeader(engine);
  expect(engine.requests).toEqual(["GET /nodes", "GET /info", "GET /nodes"]);
});

test("an engine that is not a manager is not waited for", async () => {
  const message = "This node is not a swarm manager.";
  engine.answers["GET /nodes"] = refusal(503, message);
  await expect(requireLeader(engine)).rejects.toThrow(
    "The engine cannot say what its Swarm has, so nothing was changed: GET /nodes: This node is not a swarm manager.",
  );
});

test("a task is represented like its container on its node", async () => {
  const labels = labelsOf("serf", "demo");
  const filter = query({ filters: { label: ["serf.project=serf", "serf.stack=demo"] } });
  const own = { "serf.role": "app", "serf.group": "web" };
  const task = {
    ID: "t1",
    ServiceID: "s1",
    NodeID: "rack-b2",
    Slot: 3,
    DesiredState: "running",
    Status: { State: "running" },
    Spec: { ContainerSpec: { Labels: own } },
    NetworksAttachments: [{ Network: { Spec: { Name: "serf-demo" } }, Addresses: ["10.5.0.7/24"] }],
  };
  engine.nodes = [{ name: "rack-b2" }];
  engine.answers["GET /services"] = () => [{ ID: "s1", Spec: { Name: "serf-demo-web" } }];
  engine.answers["GET /tasks"] = () => [task];
  const { tasks } = await readSwarm(engine, { network: "serf-demo", labels });
  expect(engine.requests).toEqual([
    `GET /services?${filter}`,
    `GET /tasks?${filter}`,
    "GET /nodes",
  ]);
  expect(tasks).toMatchObject([
    {
      id: "t1",
      name: "serf-demo-web.3.t1",
      isRunning: true,
      labels: own,
      address: "10.5.0.7",
      node: { name: "rack-b2" },
    },
  ]);
});
