import { expect, test, vi } from "vitest";
import { EventRollout } from "../../../../../lib/cluster/rollout/events.ts";
import { observerOf } from "../../../../../lib/cluster/rollout/observe.ts";
import { Schedule } from "../../../../../lib/cluster/rollout/schedule.ts";
import { workloadLabel } from "../../../../../lib/naming/labels.ts";
import { labels } from "../../../support/cluster.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { memberIn, runAgent } from "../../../support/fakeMembers.ts";

vi.mock("../../../../../lib/cluster/containers/readiness.ts", async (original) => ({
  ...(await original<object>()),
  whyWorkloadIsNotReady: () => Promise.resolve({ kind: "portClosed", text: "its port is closed" }),
}));

test("a member that is losing its workload is judged by that workload, and so is repaired first", async () => {
  const engine = new FakeEngine("a");
  const containers = ["seed", "web", "db"].map((name, index) =>
    engine.addContainer(name, {
      labels: {
        ...labels,
        "serf.role": name === "seed" ? "seed" : "joiner",
        ...(name === "db" && { [workloadLabel]: "db:1" }),
      },
      addresses: { net: `10.9.0.${index + 2}` },
    }),
  );
  for (const container of containers) runAgent(container, () => containers.map(memberIn));
  const plain = { hasWorkload: false, isSerial: false, after: [], stage: 0, timeout: 60 };
  const groups = containers.map(({ name }) => ({ ...plain, name, members: [{ name }] }));
  const schedule = new Schedule({ maxUnavailable: 1, groups, tasks: [] });

  const seed = { name: "seed", address: "10.9.0.2" };
  const observed = await observerOf({ labels, engines: [engine], seed })(schedule.members);
  schedule.observe(observed, 0);

  expect(observed.get("db")).toMatchObject({ health: "unready", reason: "its port is closed" });
  expect(schedule.next(0).members.map(({ name }) => name)).toEqual(["db"]);
});

test("only a running workload that says that it is ready is spared the check in its container", async () => {
  const engine = new FakeEngine("a");
  const answers = {
    ready: { IsReady: true },
    unready: { IsReady: false },
    earlier: {},
    silent: undefined,
    stopped: { IsReady: true },
  };
  const members = Object.keys(answers).map((name) => ({ name }));
  for (const { name } of members) {
    const own = { ...labels, "serf.role": "joiner", [workloadLabel]: "web:1" };
    engine.addContainer(name, { labels: own, state: name === "stopped" ? "exited" : "running" });
  }
  const read = (asked: readonly { name: string }[]) =>
    Promise.resolve(asked.map(({ name }) => answers[name as keyof typeof answers] as never));
  const group = {
    name: "web",
    members,
    hasWorkload: true,
    isSerial: false,
    after: [],
    stage: 0,
    timeout: 60,
  };
  const schedule = new Schedule({ maxUnavailable: "all", groups: [group], tasks: [] });
  for (const member of schedule.members) member.finish("unchanged", 0);

  const cluster = { labels, engines: [engine], seed: { name: "seed", address: "" } } as const;
  const observed = await observerOf(
    cluster,
    new Map(),
    new EventRollout({ read }, []),
  )(schedule.members);

  expect(Object.fromEntries([...observed].map(([name, { health }]) => [name, health]))).toEqual({
    ready: "up",
    unready: "unready",
    earlier: "unready",
    silent: "unready",
    stopped: "broken",
  });
});
