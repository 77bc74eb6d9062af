import { expect, test, vi } from "vitest";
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
