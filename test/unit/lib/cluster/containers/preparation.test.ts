import { expect, test } from "vitest";
import { prepareMember } from "../../../../../lib/cluster/containers/preparation.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

const labels = labelsOf("serf", "test", "own");

test("whatever of the stack could write to a workload's volume is stopped and removed, beside no release", async () => {
  const engine = new FakeEngine();
  const volumes = { "/data": "db-1-data" };
  const as = (role: string, owner = labels) => ({ ...owner, "serf.role": role });
  engine.addContainer("released", { labels: as("app"), volumes });
  engine.addContainer("rejected", { labels: as("app"), volumes, state: "exited" });
  engine.addContainer("job", { labels: as("job"), volumes, state: "created" });
  // Pulumi replaces the member itself.
  engine.addContainer("member", { labels: as("joiner"), volumes });
  engine.addContainer("next", { labels: as("app"), volumes: { "/data": "db-2-data" } });
  engine.addContainer("theirs", { labels: as("app", labelsOf("serf", "test", "other")), volumes });
  const data = ["db-1-data", "db-1-logs"].map((name) => ({ name, labels }));
  let exclusive: string[] = [];
  await prepareMember(
    engine,
    { labels, volumes: [], volumeLabels: {}, displaces: [], data, generation: "1" },
    async (_, work) => {
      const { length } = engine.changes;
      await work();
      exclusive = engine.changes.slice(length).filter((request) => request.includes("/released"));
    },
  );
  expect(engine.containers.map(({ name }) => name)).toEqual(["member", "next", "theirs"]);
  expect(exclusive[0]).toBe("POST /containers/released/stop");
  expect(engine.volumes).toContainEqual(expect.objectContaining({ name: "db-1-logs", labels }));
});

test.for(["running", "restarting"] as const)(
  "a %s container that has a workload's port is stopped",
  async (state) => {
    const engine = new FakeEngine();
    engine.addContainer("holder", { labels, state, udpPorts: [53] });
    engine.addContainer("other", { labels, state, udpPorts: [54] });
    const claims = { member: "dns-1", ports: ["53/udp"] };
    const input = { labels, volumes: [], volumeLabels: {}, displaces: [], claims, generation: "1" };
    await prepareMember(engine, input, (_, work) => work());
    expect(engine.containers.map((container) => container.state)).toEqual(["exited", state]);
  },
);
