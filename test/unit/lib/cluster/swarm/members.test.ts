import { describe, expect, test } from "vitest";
import {
  type ApiTask,
  type Swarm,
  type SwarmNode,
  type SwarmObject,
  taskFrom,
} from "../../../../../lib/docker/swarm.ts";
import { compareSwarm, type DeclaredService } from "../../../../../lib/cluster/swarm/members.ts";
import { onlyEngine } from "../../../support/engines.ts";

const network = "serf-demo";
const web: DeclaredService = {
  name: "serf-demo-web",
  group: "web",
  replicas: 2,
  tags: { role: "web", rack: "a7" },
  spec: "new",
};
const host: DeclaredService = {
  name: "serf-demo-host",
  group: "host",
  replicas: undefined,
  tags: { role: "host" },
  spec: "new",
};

const nodes = ["n1", "n2"].map((id): SwarmNode => ({
  id,
  name: `machine-${id}`,
  labels: {},
  availability: "active",
  state: "ready",
}));

/** A task as the engine has it. */
function task(ID: string, more: Partial<ApiTask> = {}): ApiTask {
  return {
    ID,
    ServiceID: "s-web",
    NodeID: "n1",
    Slot: 1,
    DesiredState: "running",
    Status: { State: "running" },
    Spec: {},
    NetworksAttachments: [
      { Network: { Spec: { Name: "ingress" } }, Addresses: ["10.0.0.9/24"] },
      { Network: { Spec: { Name: network } }, Addresses: ["10.5.0.7/24"] },
    ],
    ...more,
  };
}

interface Circumstances extends Pick<SwarmObject, "update"> {
  readonly spec?: string;
  readonly on?: SwarmNode[];
}

function swarm(
  tasks: readonly ApiTask[],
  { update, spec = "new", on = nodes }: Circumstances = {},
): Swarm {
  const services = [web, host].map(({ name }): SwarmObject => ({
    kind: "service",
    id: name.replace("serf-demo", "s"),
    name,
    labels: { "serf.spec": spec },
    created: 0,
    ...(update && name === web.name && { update }),
  }));
  return {
    services,
    tasks: tasks.map((task) => taskFrom(onlyEngine, task, services, on, network)),
    nodes: on,
  };
}

const both = [task("t1"), task("t2", { Slot: 2, NodeID: "n2" })];

describe("the members that a Swarm's tasks should be", () => {
  test("have the name of their container, their address on the cluster's network and the tags of their place", () => {
    expect(compareSwarm([web], swarm(both))).toEqual({
      expected: [
        {
          name: "serf-demo-web.1.t1",
          address: "10.5.0.7",
          tags: { role: "web", rack: "a7", slot: "1", host: "machine-n1", task: "t1" },
        },
        {
          name: "serf-demo-web.2.t2",
          address: "10.5.0.7",
          tags: { role: "web", rack: "a7", slot: "2", host: "machine-n2", task: "t2" },
        },
      ],
      paused: [],
      undeclared: [],
      pending: [],
      refused: [],
    });
  });

  test("are not those of a service that is no longer declared, which are named", () => {
    expect(compareSwarm([], swarm(both))).toMatchObject({
      expected: [],
      undeclared: ["serf-demo-web.1.t1", "serf-demo-web.2.t2"],
    });
  });

  test("are named after their node in a service that runs on every node, and have no slot", () => {
    const onNode: { Slot?: number } & ApiTask = task("t3", { ServiceID: "s-host", NodeID: "n2" });
    delete onNode.Slot;
    expect(compareSwarm([host], swarm([onNode])).expected).toEqual([
      {
        name: "serf-demo-host.n2.t3",
        address: "10.5.0.7",
        tags: { role: "host", host: "machine-n2", task: "t3" },
      },
    ]);
  });

  test("do not include tasks that are starting or shutting down", () => {
    const starting = task("t3", { Status: { State: "starting" } });
    const replaced = task("t4", { DesiredState: "shutdown" });
    const { expected } = compareSwarm([web], swarm([...both, starting, replaced]));
    expect(expected.map(({ name }) => name)).toEqual(["serf-demo-web.1.t1", "serf-demo-web.2.t2"]);
  });
});

describe("a service that is not there yet", () => {
  const pending = (tasks: readonly ApiTask[], more?: Circumstances) =>
    compareSwarm([web], swarm(tasks, more)).pending;

  test("because a task is missing, with the newest reason of Swarm", () => {
    const failed = (ID: string, Err: string, Timestamp: string) =>
      task(ID, { DesiredState: "shutdown", Status: { State: "rejected", Err, Timestamp } });
    const tasks = [
      task("t1"),
      failed("t8", "no such image", "2026-01-01T00:00:02Z"),
      failed("t9", "no suitable node", "2026-01-01T00:00:01Z"),
    ];
    expect(pending(tasks)).toEqual([
      { service: web.name, problem: "1 of 2 tasks run: no such image", task: "t8" },
    ]);
  });

  test("because it does not exist, Swarm is still updating it or a scaled-down task still runs", () => {
    const missing = (problem: string) => [{ service: web.name, problem }];
    const none = { ...swarm(both), services: [] };
    expect(compareSwarm([web], none).pending).toEqual(missing("Swarm has no such service"));
    const updating = pending(both, { update: { State: "updating" } });
    expect(updating).toEqual(missing("the update is updating"));
    expect(pending(both, { update: { State: "completed" } })).toEqual([]);
    const scaled = [...both, task("t3", { Slot: 3 })];
    expect(pending(scaled)).toEqual(missing("3 of 2 tasks run"));
  });

  test("because a node that takes tasks has none; drained and lost nodes take none", () => {
    const onNode = task("t3", { ServiceID: "s-host" });
    const pendingOn = (more: Partial<SwarmNode>) => {
      const on = [nodes[0]!, { ...nodes[1]!, ...more }];
      return compareSwarm([host], swarm([onNode], { on })).pending.length;
    };
    expect(pendingOn({})).toBe(1);
    expect(pendingOn({ availability: "drain" })).toBe(0);
    expect(pendingOn({ state: "down" })).toBe(0);
  });
});

test("a paused node keeps its task and gets none, and is not updated", () => {
  const onNode = (ID: string, NodeID: string) => task(ID, { ServiceID: "s-host", NodeID });
  const on = [nodes[0]!, { ...nodes[1]!, availability: "pause" }];
  const compared = (...tasks: readonly ApiTask[]) => compareSwarm([host], swarm(tasks, { on }));
  const member = "serf-demo-host.1.t4";
  const kept = compared(onNode("t3", "n1"), onNode("t4", "n2"));
  expect(kept).toMatchObject({ paused: [member], pending: [] });
  expect(kept.expected.map(({ name }) => name)).toContain(member);
  expect(compared(onNode("t3", "n1"))).toMatchObject({ paused: [], pending: [] });
  expect(compared(onNode("t4", "n2")).pending).toMatchObject([{ problem: "1 of 2 tasks run" }]);
});

test.each(["rollback_started", "rollback_completed", "rollback_paused", "paused"])(
  "an update that results in %s is rejected without waiting",
  (State) => {
    const broken = task("t9", {
      DesiredState: "shutdown",
      Status: { State: "failed", Err: "task: non-zero exit (1)" },
    });
    const update = { State, Message: "update rolled back due to failure" };
    const after = swarm([...both, broken], { update, spec: "old" });
    const { pending, refused } = compareSwarm([web], after);
    // While Swarm is still updating, its other services are also awaited.
    expect(pending).toHaveLength(State === "rollback_started" ? 1 : 0);
    expect(refused).toEqual([
      {
        service: web.name,
        problem: "update rolled back due to failure: task: non-zero exit (1)",
        task: "t9",
      },
    ]);
  },
);

test("a task that has ended without an error stands for the failure of a rollback", () => {
  const ended = task("t9", { DesiredState: "shutdown", Status: { State: "complete" } });
  const after = swarm([...both, ended], { update: { State: "rollback_completed" }, spec: "old" });
  expect(compareSwarm([web], after).refused).toMatchObject([{ task: "t9" }]);
});

test("an earlier update that was refused does not count once that service is what is declared", () => {
  const update = { State: "rollback_completed", Message: "update rolled back due to failure" };
  expect(compareSwarm([web], swarm(both, { update }))).toMatchObject({
    pending: [],
    refused: [],
  });
  const started = { State: "rollback_started", Message: "update rolled back due to failure" };
  expect(compareSwarm([web], swarm(both, { update: started }))).toMatchObject({
    pending: [{ problem: "the update is rollback_started" }],
    refused: [],
  });
});
