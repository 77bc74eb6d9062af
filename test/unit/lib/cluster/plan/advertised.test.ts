import { expect, test } from "vitest";
import { describeContainer } from "../../../../../lib/cluster/containers/description.ts";
import {
  advertisedPorts,
  advertisedPortsError,
  movedSeedWarning,
} from "../../../../../lib/cluster/plan/advertised.ts";
import { allContainers, planAgents } from "../../../../../lib/cluster/plan/agents.ts";
import { namesOf } from "../../../../../lib/naming/names.ts";
import { withJoinAddress } from "../../../../../lib/serf/config.ts";
import { newKey } from "../../../../../lib/serf/keyring.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { planInput } from "../../../support/planInput.ts";
import { place } from "../../../support/settings.ts";

const advertise = "192.0.2.10";
const workload = { image: "nginx", port: 80, advertisePort: true };

function plan(values: Record<string, string>, addresses = new Map<string, string>()) {
  const settings = parseSettings({ advertise, ...values }, place);
  const recorded = { addresses, engines: new Map() };
  const agents = planAgents(planInput(settings, namesOf("serf", "test")), recorded);
  const containers = allContainers(agents);
  return {
    agents,
    ports: advertisedPorts(containers, settings),
    error: advertisedPortsError(containers, settings),
  };
}

test("a member listens on the port that it publishes and advertises, and its tag says where its workload is", () => {
  const { agents } = plan({ groups: JSON.stringify({ web: { count: 1, workload } }) });
  const { command, ports } = describeContainer(agents.joiners[0]!.container);
  expect(command).toEqual([
    "web.json",
    expect.stringMatching(/^-node=serf-test-web-1\.s[\da-f]{6}$/),
    "-bind=172.30.0.3:25002",
    `-advertise=${advertise}:25002`,
    `-tag=endpoint=${advertise}:25003`,
  ]);
  expect(ports).toEqual([
    { protocol: "tcp", internal: 80, address: advertise, port: 25_003 },
    { protocol: "tcp", internal: 25_002, address: advertise, port: 25_002 },
    { protocol: "udp", internal: 25_002, address: advertise, port: 25_002 },
  ]);
});

test("a workload's port stays on the cluster's network unless it asks otherwise", () => {
  const web = { count: 1, workload: { image: "redis", port: 6379 } };
  const { agents } = plan({ groups: JSON.stringify({ web }) });
  const { command, ports } = describeContainer(agents.joiners[0]!.container);
  expect(command).toContain("-tag=endpoint=172.30.0.3:6379");
  expect(ports.map(({ internal }) => internal)).toEqual([25_002, 25_002]);
});

test("joiners join the seed's own address, and only the seed joins the peers", () => {
  const { agents } = plan({ peers: '["b.example:25000"]', gossipKey: newKey() });
  expect(withJoinAddress(agents.joinerGroups[0]!, agents.seed.address)).toEqual({
    group: "joiner",
    tags: { role: "joiner" },
    eventHandlers: expect.anything() as unknown,
    join: ["172.30.0.2:25000"],
  });
  expect(agents.seedConfig.peers).toEqual(["b.example:25000"]);
  expect(agents.endpoint).toBe(`${advertise}:25000`);
});

test("stacks of one name differ in their members' names, also behind one NAT, but a longer range renames nobody", () => {
  const nameWith = (values: Record<string, string>) => plan(values).agents.expected[0]!.memberName;
  const others = [{}, { advertise: "192.0.2.11" }, { advertisePorts: "26000-26100" }];
  expect(new Set(others.map(nameWith)).size).toBe(3);
  expect(nameWith({ advertisePorts: "25000-29000" })).toBe(nameWith({}));
});

test("a member keeps its ports through any scaling, and never gets one of a member that is still leaving", () => {
  const random = randomNumbers(7);
  let before = plan({ joiners: "0" });
  for (let step = 0; step < 100; step++) {
    const count = () => Math.floor(random() * 6);
    const groups = JSON.stringify({ web: { count: count(), workload }, cache: count() });
    const addresses = new Map(before.agents.joiners.map(({ name, address }) => [name, address]));
    const after = plan({ joiners: String(count()), groups }, addresses);
    expect(after.error).toBeUndefined();
    const names = after.ports.map(({ member }) => member);
    expect(after.ports).toEqual(
      expect.arrayContaining(before.ports.filter(({ member }) => names.includes(member))),
    );
    const holders = new Map(before.ports.map(({ port, member }) => [port, member]));
    expect(
      after.ports.filter(({ port, member }) => (holders.get(port) ?? member) !== member),
    ).toEqual([]);
    before = after;
  }
});

test.each([
  [
    { advertisePorts: "25000-25005" },
    /^advertisePorts is 25000-25005, but the members need 8 ports.* 25000-25007`/,
  ],
  [
    { gossipPort: "25002" },
    /^advertisePorts gives serf-test-joiner-1 the port 25002, but gossipPort has/,
  ],
  [
    { rpcPort: "25004" },
    /^advertisePorts gives serf-test-joiner-2 the port 25004, but rpcPort has/,
  ],
  [{ advertisePorts: "7373-7400", rpcPort: "7500" }, /port 7373, but the agent's RPC has/],
  [
    { groups: JSON.stringify({ web: { count: 1, workload: { ...workload, port: 25_002 } } }) },
    /port 25002, but groups.web has/,
  ],
  [
    {
      groups: JSON.stringify({ web: { count: 1, workload: { ...workload, ports: ["25003:81"] } } }),
    },
    /groups.web.workload.ports\[0\] has/,
  ],
])("the ports of %j are refused", (values, error) => {
  expect(plan(values).error).toMatch(error);
});

test("a range that fits the joiners but not their places says why", () => {
  const addresses = new Map([["serf-test-joiner-1", "172.30.0.5"]]);
  expect(plan({ joiners: "1", advertisePorts: "26000-26003" }, addresses).error).toMatch(
    /need 8 ports.* removed joiners/,
  );
});

test("only a seed that was advertised gets a warning when it moves", () => {
  const { agents } = plan({});
  const recorded = (endpoint: string, suffix: string) => ({
    endpoint,
    memberNames: new Map([["serf-test-seed", `serf-test-seed${suffix}`]]),
  });
  expect(movedSeedWarning(agents, recorded(`${advertise}:26000`, ".s111111"))).toMatch(
    /from 192.0.2.10:26000 to 192.0.2.10:25000/,
  );
  expect(movedSeedWarning(agents, recorded(agents.endpoint, ".s111111"))).toBeUndefined();
  expect(movedSeedWarning(agents, recorded("127.0.0.1:7946", ""))).toBeUndefined();
});
