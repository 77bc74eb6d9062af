import { expect, onTestFinished, test } from "vitest";
import { closeViews } from "../../../../../lib/cluster/membership/views.ts";
import { listCurrentMembers } from "../../../../../lib/cluster/swarm/currentMembers.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { runAgent } from "../../../support/fakeMembers.ts";

const labels = labelsOf("serf", "demo");

test("the members are listed with a tag whose gossip was lost", async () => {
  const members = [1, 2].map((slot) => ({
    name: `web.${slot}.t${slot}`,
    address: `10.5.0.${slot}`,
    status: "alive" as const,
    tags: { role: "web", slot: `${slot}`, host: "manager", task: `t${slot}`, version: "1" },
  }));
  const engine = new FakeEngine();
  engine.nodes = [{ name: "manager" }];
  engine.answers["GET /services"] = () => [
    { ID: "web", Spec: { Name: "web", Labels: { "serf.spec": "new" } } },
  ];
  engine.answers["GET /tasks"] = () =>
    members.map(({ address }, index) => ({
      ID: `t${index + 1}`,
      ServiceID: "web",
      NodeID: "manager",
      Slot: index + 1,
      DesiredState: "running",
      Status: { State: "running" },
      Spec: {},
      NetworksAttachments: [{ Network: { Spec: { Name: "serf-demo" } }, Addresses: [address] }],
    }));
  const first = engine.addContainer("web.1.t1", { labels: { ...labels, "serf.role": "joiner" } });
  runAgent(first, () => members).on["join"] = ({ answer }) => {
    members[1]!.tags.version = "2";
    answer("", { Num: 1 });
  };
  onTestFinished(closeViews);
  const services = [{ name: "web", group: "web", replicas: 2, tags: { role: "web" }, spec: "new" }];
  const check = { profile: "lan", revisions: [], generation: "1" } as const;
  const input = { ...check, network: "serf-demo", labels, services, timeout: 5 };
  const listed = (await listCurrentMembers(engine, input)).members;
  expect(listed.map(({ tags }) => tags["version"])).toEqual(["1", "2"]);
});
