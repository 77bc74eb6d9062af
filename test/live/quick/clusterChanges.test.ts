import { appendFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../support/docker.ts";
import { expectFormed } from "../support/formed.ts";
import { hostAgentOf } from "../support/hostAgent.ts";
import { containersOf, membersIn, remainsOf, withStatus } from "../support/inspect.ts";
import { projectWith } from "../support/stack.ts";

// The tests run in order: each starts with the cluster that the previous one left.

const stack = "e2e-edited";
const neighbour = `beside-${stack}`;
const config = { subnet: "172.31.252.0/24", gossipPort: 17_941, rpcPort: 17_371, joiners: 2 };
const seed = `serf-${stack}-seed`;

const project = projectWith({ [neighbour]: { joiners: 0 }, [stack]: config });
// The user has chosen another builder, which has none of the engine's images.
project.variables = { BUILDX_BUILDER: "elsewhere" };
const hostAgent = await hostAgentOf(project, stack, config.rpcPort);
let neighbourBefore: Record<string, string>;

beforeAll(async () => {
  neighbourBefore = await containersOf(neighbour);
});

test("the hosts handler, enabled while the members run, lists them immediately", async () => {
  const before = await containersOf(stack);
  project.configure(stack, { ...config, handlers: { hosts: true } });
  await project.succeed("start", "--stack", stack);
  const ask = () =>
    docker(["exec", seed, "member-address", `serf-${stack}-joiner-1`]).catch(String);
  await expect.poll(ask, { timeout: 5000 }).toBe("172.31.252.3\n");
  expect(await containersOf(stack)).toEqual(before);
});

test("a changed handler rebuilds the image; the preview shows the containers it replaces", async () => {
  const before = await containersOf(stack);
  appendFileSync(project.path("docker", "handlers", "load"), "# changed\n");
  const preview = await project.succeed("preview", "--stack", stack);
  expect(preview).toMatch(/docker:index:Container +seed +replace/);
  for (const index of [1, 2]) expect(preview).toContain(`Container joiner-${index} replace`);
  await project.succeed("start", "--stack", stack);
  await expectFormed(stack, 2, hostAgent);
  const after = await containersOf(stack);
  expect(Object.keys(after).sort()).toEqual(Object.keys(before).sort());
  for (const [name, id] of Object.entries(before)) expect(after[name], name).not.toBe(id);
  const images = await docker(["image", "ls", "--all", `serf-${stack}`, "--format", "{{.ID}}"]);
  expect(images.trim().split("\n")).toHaveLength(1);
});

test("a changed subnet moves the whole cluster with one start", async () => {
  project.configure(stack, { ...config, subnet: "172.31.248.0/24" });
  await project.succeed("start", "--stack", stack);
  await expectFormed(stack, 2, hostAgent);
  for (const { address } of await membersIn(seed)) expect(address).toMatch(/^172\.31\.248\./);
  await project.expectNoChange(stack);
});

test("an invalid configuration is refused with all errors, and nothing changes", async () => {
  const before = await containersOf(stack);
  project.configure(stack, { ...config, joiners: "many", convergenceTimeout: 0, colour: "red" });
  const output = await project.refuse("start", "--stack", stack);
  expect(output).toContain('joiners must be a whole number from 0 to 1000, but is "many"');
  expect(output).toContain('convergenceTimeout must be a whole number from 1 to 3600, but is "0"');
  expect(output).toContain("colour is not a setting; see docs/reference/settings.md");
  expect(await containersOf(stack)).toEqual(before);
});

test("stop leaves no earlier image or network, and the neighbouring stack was never touched", async () => {
  project.configure(stack, config);
  await project.succeed("stop", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
  expect(await containersOf(neighbour)).toEqual(neighbourBefore);
  expect(withStatus(await membersIn(`serf-${neighbour}-seed`), "alive")).toHaveLength(2);
});
