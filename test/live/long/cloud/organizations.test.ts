import { afterAll, beforeAll, expect, test } from "vitest";
import { remainsOf } from "../../support/inspect.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";
import { Cloud } from "./cloud.ts";

// The real Pulumi CLI with a Pulumi Cloud in which two organizations have a stack of the same name.

const stack = "e2e-cloud";
const cloud = new Cloud();
const project = projectWith({ [stack]: { joiners: 0 } }, { isUp: false });
// Pulumi saves its login, which must stay out of the folder that all tests share.
const credentials = temporaryFolder();

beforeAll(async () => {
  project.variables = { ...(await cloud.start()), PULUMI_CREDENTIALS_PATH: credentials };
  for (const name of ["anna/dev", "acme/dev", `anna/${stack}`]) cloud.states.set(name, {});
});
afterAll(() => cloud.stop());

/** The stacks for which Pulumi is asked during the work. */
async function touchedBy(work: () => Promise<unknown>): Promise<string[]> {
  cloud.touched.clear();
  await work();
  return [...cloud.touched];
}

test("commands keep the organization of the selected stack", async () => {
  await project.succeed("pulumi", "stack", "select", "acme/dev");
  const touched = await touchedBy(async () => {
    expect(await project.succeed("preview", "--offline")).toContain("Previewing update (acme/dev)");
    expect(await project.refuse("rotateKey")).toContain("`npm start -- --stack acme/dev`");
  });
  expect(touched).toEqual(["acme/dev"]);
});

test("a workflow, which passes short names, chooses the organization with Pulumi's variable", async () => {
  const { variables } = project;
  project.variables = { ...variables, PULUMI_DEFAULT_ORGANIZATION: "acme" };
  const touched = await touchedBy(() => project.refuse("rotateKey", "--stack", "dev"));
  project.variables = variables;
  expect(touched).toEqual(["acme/dev"]);
});

test("a stack is previewed, created, used and pruned in the organization that is named", async () => {
  const named = ["--stack", `acme/${stack}`];
  project.configure(stack, { joiners: 0, ttl: "1m" });
  const touched = await touchedBy(async () => {
    await project.succeed("preview", "--offline", ...named);
    await project.succeed("start", "--stack", `acme/serf/${stack}`);
    expect(await project.succeed("members", ...named)).not.toContain("not the current state");
  });
  expect(touched).toEqual([`acme/${stack}`]);

  // The default organization's stack of that name does not own the cluster.
  expect(await project.succeed("members", "--stack", stack)).toContain("not the current state");
  expect(await project.refuse("start", "--stack", stack)).toContain("--stack ORG/NAME");
  const listed = async (...args: string[]) =>
    (await project.json<{ name: string; hasEnded: boolean }[]>("stacks", ...args)).find(
      ({ name }) => name === stack,
    );
  expect(await listed("--stack", stack)).toMatchObject({ state: "elsewhere" });

  await expect
    .poll(() => listed(...named), { timeout: 90_000, interval: 5000 })
    .toMatchObject({ state: "here", hasEnded: true });
  // Pulumi looks up the selected stack whenever it lists the stacks.
  await project.succeed("pulumi", "stack", "unselect");
  const pruned = await touchedBy(() => project.succeed("stacks", "--prune", "--yes", ...named));
  expect(pruned).toEqual([`acme/${stack}`]);
  expect(await remainsOf(stack)).toEqual([]);
});
