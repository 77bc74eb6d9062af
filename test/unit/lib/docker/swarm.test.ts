import { beforeEach, expect, test } from "vitest";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { query } from "../../../../lib/docker/api.ts";
import { readSwarm, requireLeader } from "../../../../lib/docker/swarm.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";

let fake: FakeEngine;

beforeEach(async () => {
  fake = await FakeEngine.start();
});

const answer = (body: unknown, status = 200) => ({ status, body: JSON.stringify(body) });
const noLeader = answer({ message: "The swarm does not have a leader." }, 500);
const nodes = "GET /v1.41/nodes";

/** Whether the engine is a manager, which it reports even without a leader. */
const isManager = (ControlAvailable: boolean) => ({
  "GET /v1.41/info": answer({ Swarm: { LocalNodeState: "active", ControlAvailable } }),
});

test("the next leader is waited for", async () => {
  fake.answers = { ...isManager(true), [nodes]: noLeader };
  const answered = requireLeader(clientEngine());
  setTimeout(() => (fake.answers = { [nodes]: answer([]) }), 300);
  await answered;
  expect(fake.asked.map(({ request }) => request)).toEqual([nodes, "GET /v1.41/info", nodes]);
});

test("an engine that is not a manager is not waited for", async () => {
  const message = "This node is not a swarm manager.";
  fake.answers = { ...isManager(false), [nodes]: answer({ message }, 503) };
  await expect(requireLeader(clientEngine())).rejects.toThrow(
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
    NodeID: "n2",
    Slot: 3,
    DesiredState: "running",
    Status: { State: "running" },
    Spec: { ContainerSpec: { Labels: own } },
    NetworksAttachments: [{ Network: { Spec: { Name: "serf-demo" } }, Addresses: ["10.5.0.7/24"] }],
  };
  const node = { Spec: { Availability: "active" }, Status: { State: "ready" } };
  fake.answers = {
    [`GET /v1.41/services?${filter}`]: answer([{ ID: "s1", Spec: { Name: "serf-demo-web" } }]),
    [`GET /v1.41/tasks?${filter}`]: answer([task]),
    [nodes]: answer([{ ...node, ID: "n2", Description: { Hostname: "rack-b2" } }]),
  };
  const { tasks } = await readSwarm(clientEngine(), { network: "serf-demo", labels });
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
