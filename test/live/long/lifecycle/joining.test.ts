import { expect, test } from "vitest";
import { configFile, configFolder } from "../../../../lib/serf/config.ts";
import { defaultSerfVersion } from "../../../../lib/serf/image.ts";
import type { Member } from "../../../../lib/serf/members.ts";
import { docker } from "../../../support/docker.ts";
import { containersOf, membersIn, withStatus } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// The tests run in order: each starts with the cluster that the previous one left.
// `engine/cluster/joining.test.ts` has each failure by itself, with each value of `join`.

const stack = "e2e-join";
const config = {
  subnet: "172.31.244.0/24",
  gossipPort: 17937,
  rpcPort: 17363,
  joiners: 1,
  groups: { web: { count: 1, tags: { rack: "a7" } } },
};
const named = (part: string) => `serf-${stack}-${part}`;
const [seed, joiner, web, host] = ["seed", "joiner-1", "web-1", "host"].map(named) as [
  string,
  string,
  string,
  string,
];

const project = projectWith({ [stack]: config });

/** The settings that the tests have changed so far. */
let changed = {};

async function startWith(changes: object): Promise<string> {
  changed = { ...changed, ...changes };
  project.configure(stack, { ...config, ...changed });
  return await project.succeed("start", "--stack", stack);
}

const expectNoChange = () => project.expectNoChange(stack);

/** Every member's view, as sorted strings. */
async function views(describe: (member: Member) => string): Promise<string[][]> {
  const all = await Promise.all([
    ...[seed, joiner, web].map((name) => membersIn(name).catch(() => [])),
    project.membersOnHost(stack, config.rpcPort).catch(() => []),
  ]);
  return all.map((members) => members.map(describe).sort());
}

/** Waits until all members see all others alive, and list no other member unless it has left. */
async function expectWhole(): Promise<void> {
  const expected = [host, joiner, seed, web].map((name) => `${name} alive`).sort();
  const look = async () =>
    (await views(({ name, status }) => `${name} ${status}`)).map((view) =>
      view.filter((member) => !/ (left|leaving)$/.test(member)),
    );
  const all = Array.from({ length: 4 }, () => expected);
  await expect.poll(look, { timeout: 90_000, interval: 200 }).toEqual(all);
}

async function configOf(group: string): Promise<Record<string, unknown>> {
  const file = `${configFolder}/${configFile(group)}`;
  return JSON.parse(await docker(["exec", seed, "cat", file])) as Record<string, unknown>;
}

/** Expects that one start applies another `join`, and that neither it nor the other changes replace an agent. */
async function switchTo(join: string, address: string, others: object): Promise<string> {
  const before = await containersOf(stack);
  const pid = project.hostAgentPid(stack);
  const output = await startWith({ join, ...others });
  expect(await containersOf(stack)).toMatchObject(before);
  expect(project.hostAgentPid(stack)).toBe(pid);
  for (const group of ["joiner", "web"]) {
    expect((await configOf(group))["retry_join"]).toEqual([address]);
  }
  return output;
}

async function expectRepairOfSeedAndHost(): Promise<void> {
  const { [seed]: lost, ...others } = await containersOf(stack);
  await docker(["rm", "--force", seed]);
  process.kill(project.hostAgentPid(stack)!, "SIGKILL");
  await startWith({});
  await expectWhole();
  const after = await containersOf(stack);
  expect(after).toMatchObject(others);
  expect(after[seed]).not.toBe(lost);
}

async function moveHostIntoContainer(): Promise<void> {
  await startWith({ hostAgentIn: "container" });
  expect(project.hostAgentPid(stack)).toBeUndefined();
  expect(Object.keys(await containersOf(stack))).toContain(host);
  expect(withStatus(await membersIn(seed), "alive")).toContain(host);
  expect(withStatus(await membersIn(host), "alive")).toHaveLength(4);
}

test("join dns and changed tags replace no container, and are kept after restarts", async () => {
  const tags = { zone: "north" };
  await switchTo("dns", seed, { tags, groups: { web: { count: 1, tags: { rack: "b8" } } } });
  const expected = [
    `${host} role=host,zone=north`,
    `${joiner} role=joiner,zone=north`,
    `${seed} role=seed,zone=north`,
    `${web} rack=b8,role=web,zone=north`,
  ];
  const tagged = ({ name, tags }: Member) =>
    `${name} ${Object.entries(tags)
      .map(([key, value]) => `${key}=${value}`)
      .sort()
      .join(",")}`;
  for (const seen of await views(tagged)) expect(seen).toEqual(expected);
  for (const container of [web, seed]) {
    await docker(["restart", container], 60_000);
    await expectWhole();
  }
  for (const seen of await views(tagged)) expect(seen).toEqual(expected);
});

test("with dns, a new seed and host agent replace no joiner", expectRepairOfSeedAndHost);

test("join gateway replaces no container, and an automatic gossip port stays the same when the seed restarts", async () => {
  const published = async () => (await docker(["port", seed, "7946/tcp"])).trim();
  const before = await published();
  await switchTo("gateway", "172.31.244.1:7946", { gossipPort: "auto" });
  await expectWhole();
  const output = await project.succeed("pulumi", "stack", "output", "seed", "--stack", stack);
  expect(JSON.parse(output)).toMatchObject({ endpoint: before });
  await docker(["restart", seed], 60_000);
  expect(await published()).toBe(before);
  await expectWhole();
  await expectNoChange();
});

test("with gateway, a new seed and host agent replace no joiner", expectRepairOfSeedAndHost);

test("with gateway, the host agent moves into a container and back", async () => {
  const others = await containersOf(stack);
  await moveHostIntoContainer();
  await expectNoChange();
  await startWith({ hostAgentIn: "process" });
  await expectWhole();
  expect(await containersOf(stack)).toEqual(others);
});

test("join ip and changed group counts affect no other joiner", async () => {
  const more = { joiners: 2, groups: { web: 2, db: { count: 1 } } };
  const output = await switchTo("ip", "172.31.244.2", more);
  for (const name of ["db-1", "joiner-2", "web-2"]) {
    expect(output).toMatch(new RegExp(`\\+ +docker:index:Container ${name} created`));
  }
});

test("a group switches to another Serf release, and only its members are replaced", async () => {
  const before = await containersOf(stack);
  await startWith({ joiners: 1, groups: { web: { count: 1, serfVersion: "0.10.4" } } });
  const { [web]: replaced, ...others } = await containersOf(stack);
  expect(others).toEqual({ [seed]: before[seed], [joiner]: before[joiner] });
  expect(replaced).not.toBe(before[web]);
  await expectWhole();
  const versions = await Promise.all(
    [joiner, web].map((name) => docker(["exec", name, "serf", "version"])),
  );
  expect(versions.map((text) => text.split("\n")[0])).toEqual([defaultSerfVersion, "0.10.4"]);
});

test("with ip, the host agent moves into a container, and leaves from there", async () => {
  const others = await containersOf(stack);
  await moveHostIntoContainer();
  await startWith({ hostAgent: false, hostAgentIn: "auto" });
  expect(await containersOf(stack)).toEqual(others);
  expect(withStatus(await membersIn(seed), "alive")).not.toContain(host);
});
