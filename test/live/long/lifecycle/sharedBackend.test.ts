import { globSync, readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { beforeAll, expect, test } from "vitest";
import { projectFiles } from "../../../../cli/init/newProject.ts";
import { docker } from "../../../support/docker.ts";
import { remainsOf } from "../../support/inspect.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";

// Two projects with one backend, in which the state is compressed. The tests run in order.

const stack = "e2e-shared";
const shop = projectWith({ [stack]: { joiners: 1, hostAgent: false } }, { isUp: false });
const blog = projectWith({ [stack]: { joiners: 0, hostAgent: false } }, { isUp: false });
const backend = temporaryFolder();
const variables = {
  PULUMI_BACKEND_URL: `file://${backend}`,
  PULUMI_CONFIG_PASSPHRASE: "a passphrase",
  PULUMI_DIY_BACKEND_GZIP: "true",
};

const containers = () => docker(["ps", "--quiet", `--filter=label=serf.stack=${stack}`]);

beforeAll(() => {
  for (const project of [shop, blog]) {
    project.variables = variables;
    const [id] = /^serfProjectId.*\n/m.exec(projectFiles()["Pulumi.yaml"]!)!;
    project.write("Pulumi.yaml", id + project.read("Pulumi.yaml"));
  }
});

test("a job releases the lock of the previous one, which was killed during the first `up`", async () => {
  shop.variables = { ...variables, SERF_CONCURRENCY_GROUP: "deploy" };
  const { child, ended } = shop.start("start", "--stack", stack);
  for await (const line of createInterface(child.stdout!))
    if (/Network.*creating/.test(line)) break;
  child.stdout!.resume();
  const [lock] = globSync(`${backend}/.pulumi/locks/**/*.json`);
  process.kill((JSON.parse(readFileSync(lock!, "utf8")) as { pid: number }).pid, "SIGKILL");
  await ended;
  const output = await shop.succeed("start", "--stack", stack);
  expect(output).toContain("Releasing the lock");
  expect(output).not.toContain("pending operations");
  shop.variables = variables;
});

test("the other project changes nothing, with the scripts or with plain Pulumi", async () => {
  const before = await containers();
  const pulumi = new PlainPulumi(blog, stack);
  await pulumi.select();
  const outputs = [
    await blog.refuse("start", "--stack", stack),
    await blog.refuse("stop", "--yes", "--stack", stack),
    await blog.refuse("pulumi", "destroy", "--yes", "--stack", stack),
    await pulumi.fail("up", ...atOnce),
  ];
  for (const output of outputs) expect(output).toContain("Another project has deployed");
  expect(await containers()).toBe(before);
});

test("the project that has deployed the stack still has it after a move", async () => {
  shop.moveTo(`${shop.dir}-moved`);
  await shop.expectNoChange(stack);
});

test("the advice on an invalid state works as typed", async () => {
  const exported = JSON.parse(
    await shop.standardOutput("pulumi", "stack", "export", "--stack", stack),
  ) as {
    deployment: { resources: { urn: string; dependencies?: string[] }[] };
  };
  const last = exported.deployment.resources.at(-1)!;
  last.dependencies = [`${last.urn}-gone`];
  shop.write("invalid.json", JSON.stringify(exported));
  await shop.succeed(
    "pulumi",
    "stack",
    "import",
    "--force",
    "--file=invalid.json",
    "--stack",
    stack,
  );
  const output = await shop.refuse("status", "--stack", stack);
  const [, args] = /`npm run pulumi -- (state repair .*?)`/.exec(output)!;
  await shop.succeed("pulumi", ...args!.split(" "));
  await shop.succeed("start", "--stack", stack);
  await shop.succeed("stop", "--yes", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
});
