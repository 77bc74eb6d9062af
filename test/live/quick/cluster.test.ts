import { beforeAll, expect, test } from "vitest";
import type { StoredConvergenceInput } from "../../../lib/cluster/membership/convergence.ts";
import { run } from "../../../lib/system/run.ts";
import { docker } from "../../support/docker.ts";
import { expectFormed, memberNames } from "../support/formed.ts";
import { hostAgentOf } from "../support/hostAgent.ts";
import type { ExportedResource } from "../support/plainPulumi.ts";
import { containersOf, fieldOf, membersIn, remainsOf, withStatus } from "../support/inspect.ts";
import { projectWith } from "../support/stack.ts";

// The tests run in order: each starts with the cluster that the previous one left.

const stack = "e2e";
const neighbour = "beside-e2e";
const config = { subnet: "172.31.250.0/24", gossipPort: 17946, rpcPort: 17373 };
const seed = "serf-e2e-seed";
const host = "serf-e2e-host";
const joiner = (index: number) => `serf-e2e-joiner-${index}`;

const beside = { subnet: "172.31.251.0/24", gossipPort: 17956, rpcPort: 17383, joiners: 1 };
const project = projectWith(
  { [stack]: { ...config, joiners: 3 }, [neighbour]: beside },
  { isUp: false },
);
// The user has chosen another builder, which has none of the engine's images.
project.variables = { BUILDX_BUILDER: "elsewhere" };
const hostAgent = await hostAgentOf(project, stack, config.rpcPort);
const hostContainers = hostAgent.isProcess ? [] : [host];
let neighbourBefore: Record<string, string>;

beforeAll(async () => {
  await project.succeed("start", "--stack", neighbour);
  neighbourBefore = await containersOf(neighbour);
});

async function scaleTo(joiners: number): Promise<string> {
  project.configure(stack, { ...config, joiners });
  return await project.succeed("start", "--stack", stack);
}

const expectNoChange = () => project.expectNoChange(stack);
const expectCluster = (joiners: number) => expectFormed(stack, joiners, hostAgent);

test("start forms the cluster and prints its members", async () => {
  const output = await project.succeed("start", "--stack", stack);
  await expectCluster(3);
  const table = output.slice(output.lastIndexOf("NAME "));
  for (const name of memberNames(stack, 3))
    expect(table).toMatch(new RegExp(`^${name} .* alive `, "m"));
  const members = await project.succeed("members", "--stack", stack);
  expect(members.match(/ alive /g)).toHaveLength(5);
});

test("the stack has the documented outputs, with the members as Serf reports them", async () => {
  const output = await project.succeed("pulumi", "stack", "output", "--json", "--stack", stack);
  const outputs = JSON.parse(output) as Record<string, unknown> & { image: string };
  expect(outputs.image).toBe(await fieldOf(seed, "Image"));
  expect(outputs).toMatchObject({
    seed: { name: seed, ip: "172.31.250.2", endpoint: "127.0.0.1:17946" },
    joiners: [1, 2, 3].map((index) => ({ name: joiner(index), ip: `172.31.250.${index + 2}` })),
    host: { name: host, address: "172.31.250.1" },
  });
  expect(outputs["members"]).toEqual(await membersIn(seed));
});

test("in the state the joiners and the host agent depend on the seed's container", async () => {
  const exported = await project.succeed("pulumi", "stack", "export", "--stack", stack);
  const { resources } = (JSON.parse(exported) as { deployment: { resources: ExportedResource[] } })
    .deployment;
  const dependents = resources
    .filter(({ dependencies }) => dependencies?.some((urn) => urn.endsWith(":Container::seed")))
    .map(({ urn }) => urn.split(":").slice(-3).join(":"));
  const joiners = [1, 2, 3].map((index) => `Container::joiner-${index}`);
  const ofHost = hostAgent.isProcess ? "Command::host" : "Command::host-config";
  expect(dependents).toEqual(expect.arrayContaining([...joiners, "Command::joiners", ofHost]));
});

test("in the state the convergence check depends on every member", async () => {
  const exported = await project.succeed("pulumi", "stack", "export", "--stack", stack);
  const { resources } = (JSON.parse(exported) as { deployment: { resources: ExportedResource[] } })
    .deployment;
  const { dependencies = [] } = resources.find(({ urn }) => urn.endsWith(":Command::convergence"))!;
  const names = dependencies.map((urn) => urn.split("::").at(-1));
  expect(names).toEqual(
    expect.arrayContaining(["seed", "joiner-1", "joiner-2", "joiner-3", "host"]),
  );
});

test("the convergence check reports on timeout which members are missing from which view", async () => {
  const alive = (await membersIn(seed)).map(({ name, address, tags }) => ({ name, address, tags }));
  const ghost = { name: "serf-e2e-ghost", address: "172.31.250.99", tags: {} };
  const input: StoredConvergenceInput = {
    expected: [...alive, ghost],
    views: [{ kind: "container", name: seed, engine: undefined }],
    profile: "lan",
    timeout: 1,
    network: `serf-${stack}`,
    labels: { "serf.project": "serf", "serf.stack": stack },
  };
  const options = { input: JSON.stringify(input), timeout: 20_000 };
  const gate = run(process.execPath, ["programs/converge.ts", "form"], options);
  const missing =
    /cluster of 6 has not formed within 1 s .*\n.*PROBLEM\nserf-e2e-seed +serf-e2e-ghost +172\.31\.250\.99 +missing\s*$/;
  await expect(gate).rejects.toHaveProperty("stdout", expect.stringMatching(missing));
});

test("a second start changes nothing", async () => {
  const before = await containersOf(stack);
  const agentId = await hostAgent.id();
  const output = await project.succeed("start", "--stack", stack);
  expect(output).toMatch(/Resources:\s+\d+ unchanged/);
  expect(await containersOf(stack)).toEqual(before);
  expect(await hostAgent.id()).toBe(agentId);
});

test("the image is small, and its agent is not root", async () => {
  const image = await fieldOf(seed, "Image");
  expect(Number(await fieldOf(image, "Size"))).toBeLessThanOrEqual(20 * 2 ** 20);
  expect((await docker(["exec", seed, "id", "-u"])).trim()).toBe("7946");
});

test("scaling to 5 adds two joiners and touches no other member", async () => {
  const before = await containersOf(stack);
  const agentId = await hostAgent.id();
  await scaleTo(5);
  await expectCluster(5);
  expect(await containersOf(stack)).toMatchObject(before);
  expect(await hostAgent.id()).toBe(agentId);
});

test("scaling to 2 makes the last three leave", async () => {
  const before = await containersOf(stack);
  await scaleTo(2);
  await expectCluster(2);
  expect(withStatus(await membersIn(seed), "left").sort()).toEqual([3, 4, 5].map(joiner));
  const after = await containersOf(stack);
  expect(Object.keys(after).sort()).toEqual([...hostContainers, joiner(1), joiner(2), seed]);
  expect(before).toMatchObject(after);
  await expectNoChange();
});

test("only members that were killed, removed or stopped outside Pulumi are recreated", async () => {
  const before = await containersOf(stack);
  await hostAgent.kill();
  await docker(["rm", "--force", seed]);
  await docker(["stop", joiner(2)], 20_000);
  const preview = await project.succeed("preview", "--stack", stack);
  if (hostAgent.isProcess) expect(preview).toMatch(/HostAgent +host update \[diff: ~generation\]/);
  const replaced = [...preview.matchAll(/Container +(\S+) +replace/g)].map(([, found]) => found);
  expect(replaced.sort()).toEqual([...(hostAgent.isProcess ? [] : ["host"]), "joiner-2", "seed"]);
  await project.succeed("start", "--stack", stack);
  await expectCluster(2);
  const after = await containersOf(stack);
  const isKept = (name: string) => after[name] === before[name];
  expect(Object.keys(before).filter(isKept)).toEqual([joiner(1)]);
  await expectNoChange();
});

test("the neighbouring stack was never touched", async () => {
  expect(await containersOf(neighbour)).toEqual(neighbourBefore);
  expect(withStatus(await membersIn("serf-beside-e2e-seed"), "alive")).toHaveLength(3);
});

test("stop leaves nothing: no container, network, volume, image, process, file, state", async () => {
  const agentId = await hostAgent.id();
  project.configure(stack, config);
  const output = await project.succeed("stop", "--stack", stack);
  expect(output).toMatch(/\d+ deleted/);
  expect(await remainsOf(stack)).toEqual([]);
  expect(await hostAgent.isGone(agentId)).toBe(true);
  expect(await project.succeed("pulumi", "stack", "ls", "--json")).not.toContain('"e2e"');
  expect(await project.succeed("stop", "--stack", stack)).toContain(
    "Stack e2e does not exist here; there is nothing to remove.",
  );
  expect(withStatus(await membersIn("serf-beside-e2e-seed"), "alive")).toHaveLength(3);
});
