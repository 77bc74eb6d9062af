import { readFileSync } from "node:fs";
import { expect, test, vi } from "vitest";
import { startTimeOf } from "../../../../lib/system/startTime.mjs";
import { docker } from "../../../support/docker.ts";
import { containersOf, fieldOf, membersIn, withStatus } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// Cluster changes other than those in `quick/cluster.test.ts`. The tests run in order.

const stack = "e2e-changes";
const config = { subnet: "172.31.239.0/24", gossipPort: 17996, rpcPort: 17423 };
const named = (part: string) => `serf-${stack}-${part}`;
const seed = named("seed");
const joiners = ["joiner-1", "joiner-2", "joiner-3"];

const project = projectWith({ [stack]: { ...config, joiners: 3 } });

async function start(changes: object): Promise<void> {
  project.configure(stack, { ...config, ...changes });
  await project.succeed("start", "--stack", stack);
}

/** Expects that the seed sees these joiners alive, and the host agent. */
async function expectCluster(joiners: readonly string[]): Promise<void> {
  const all = ["host", "seed", ...joiners].map(named).sort();
  expect(withStatus(await membersIn(seed), "alive").sort()).toEqual(all);
}

test.each<[string, Record<string, unknown>, string[]]>([
  ["another group", { groups: { web: 2 } }, ["web-1", "web-2"]],
  [
    "joiners beside the group under another name",
    { joiners: 2, groups: { api: 1 } },
    ["joiner-1", "joiner-2", "api-1"],
  ],
])("the members are replaced by %s in one start", async (_, members, names) => {
  const before = await containersOf(stack);
  await start(members);
  await expectCluster(names);
  const after = await containersOf(stack);
  for (const name of Object.keys(after)) expect([undefined, after[name]]).toContain(before[name]);
});

test("all joiners leave, and so does the host agent with hostAgent false", async () => {
  const pid = project.hostAgentPid(stack)!;
  const { [seed]: before } = await containersOf(stack);
  await start({ joiners: 0, hostAgent: false });
  expect(await containersOf(stack)).toEqual({ [seed]: before });
  const members = await membersIn(seed);
  expect(withStatus(members, "alive")).toEqual([seed]);
  expect(withStatus(members, "left")).toEqual(
    expect.arrayContaining(["host", "api-1", ...joiners].map(named)),
  );
  expect(startTimeOf(pid)).toBeUndefined();
});

test("they all come back", async () => {
  await start({ joiners: 3 });
  await expectCluster(joiners);
});

test("a removed joiner that cannot announce its leave is listed as left", async () => {
  const silent = named("joiner-3");
  // This stops only the container's first process: the agent stays alive, never gets SIGTERM, and is killed.
  await docker(["kill", "--signal", "STOP", silent]);
  await start({ joiners: 2 });
  for (const viewer of [seed, named("joiner-1")]) {
    const hasLeft = async () =>
      expect(withStatus(await membersIn(viewer), "left")).toContain(silent);
    await vi.waitFor(hasLeft, { timeout: 30_000, interval: 500 });
  }
});

test("a failed joiner that plain Pulumi removes is no longer listed as failed", async () => {
  const killed = named("joiner-2");
  const failed = async () => withStatus(await membersIn(seed), "failed");
  await docker(["kill", killed]);
  await vi.waitFor(async () => expect(await failed()).toEqual([killed]), {
    timeout: 30_000,
    interval: 500,
  });
  project.configure(stack, { ...config, joiners: 1 });
  await project.succeed("pulumi", "up", "--stack", stack, "--yes", "--skip-preview");
  expect(await failed()).toEqual([]);
  await project.expectNoChange(stack);
  // The cluster still lists both removed joiners, and must accept their names again.
  await start({ joiners: 3 });
  await expectCluster(joiners);
});

test("a network removed outside Pulumi is recreated with its containers", async () => {
  const containers = Object.values(await containersOf(stack));
  await docker(["rm", "--force", "--volumes", ...containers], 60_000);
  await docker(["network", "rm", `serf-${stack}`]);
  await start({ joiners: 3 });
  await expectCluster(joiners);
});

test("an untagged image is rebuilt once, and no container is recreated", async () => {
  const before = await containersOf(stack);
  const name = await fieldOf(seed, "Config.Image");
  await docker(["image", "rm", "--force", name]);
  const preview = await project.succeed("preview", "--stack", stack);
  expect(preview).toMatch(/docker:index:RemoteImage +image +replace/);
  await project.succeed("start", "--stack", stack);
  expect(await docker(["image", "ls", "--format", "{{.Repository}}:{{.Tag}}"])).toContain(name);
  expect(await containersOf(stack)).toEqual(before);
  await project.expectNoChange(stack);
});

test("a changed profile restarts every agent with it", async () => {
  const before = await containersOf(stack);
  await start({ joiners: 3, profile: "wan" });
  await expectCluster(joiners);
  const after = await containersOf(stack);
  for (const [name, id] of Object.entries(before)) {
    expect(after[name], name).not.toBe(id);
    expect(await docker(["logs", name]), name).toMatch(/Profile: wan$/m);
  }
  const ownCommand = readFileSync(`/proc/${project.hostAgentPid(stack)!}/cmdline`, "utf8");
  expect(ownCommand).toContain("-profile=wan");
});
