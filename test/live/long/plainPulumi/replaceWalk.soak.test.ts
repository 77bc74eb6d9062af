import { beforeAll, expect, test } from "vitest";
import { replacementError } from "../../../../lib/cluster/preflight/replacements.ts";
import { stateResources } from "../../../../lib/cluster/state/resources.ts";
import { randomNumbers } from "../../../support/random.ts";
import {
  containersOf,
  containersWith,
  membersIn,
  remainsOf,
  withStatus,
} from "../../support/inspect.ts";
import { atOnce, type ExportedResource } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";
import { walkSteps } from "../../support/walks.ts";
import { scriptedGroup, ScriptedStack, serve } from "../apps/scripted.ts";

// A replacement of any resources ends in a working cluster with its data, or is refused before anything is touched.
// test/unit/index.replacements.test.ts has the refusals for all resources. The tests run in order.

const seed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const steps = walkSteps(60);

const stack = "e2e-plain-replace";
const port = 18_167;
const project = projectWith({ [stack]: {} }, { isUp: false });
const site = new ScriptedStack(project, stack);
const { pulumi } = site;

const members = ["balancer-1", "cache-1", "db-1", "host", "report-1", "seed"];
const environment = { VERSION: "up" };

beforeAll(async () => {
  const { app } = scriptedGroup(serve(8000));
  const groups = {
    db: scriptedGroup(serve(8000), { port: 8000, environment, volumes: { data: "/data" } }),
    report: { count: 1, app: { build: app.build, command: ["true"], schedule: "0 3 * * *" } },
    cache: {
      count: 1,
      workload: { build: app.build, command: app.command, environment, port: 8000 },
    },
  };
  site.declare(groups, { hostAgent: true, maxUnavailable: 5, balancer: { port } });
  await pulumi.select();
  await pulumi.succeed("up", ...atOnce);
  await site.exec("db", "echo rows > /data/rows");
});

async function observe() {
  const response = await fetch(`http://127.0.0.1:${port}/`).catch(() => undefined);
  return {
    alive: withStatus(await membersIn(`serf-${stack}-seed`), "alive").sort(),
    hasHostAgent: project.hostAgentPid(stack) !== undefined,
    balancer: (await response?.text())?.trim(),
    app: await site.get("db:8000"),
    workload: await site.get(`serf-${stack}-cache-1:8000`),
    instances: (await site.running("db")).length,
    hasJob: (await containersWith(stack, { role: "job" }, "--all")).length > 0,
    data: await site.exec("db", "cat /data/rows"),
  };
}

async function expectWorking(): Promise<void> {
  await expect.poll(observe, { timeout: 30_000 }).toEqual({
    alive: members.map((name) => `serf-${stack}-${name}`),
    hasHostAgent: true,
    balancer: "up",
    app: "up",
    workload: "up",
    instances: 1,
    hasJob: true,
    data: "rows",
  });
}

async function replaceable(): Promise<ExportedResource[]> {
  const all = await pulumi.resources();
  const refused = stateResources(all).filter((resource) => replacementError([resource]));
  return all.filter(({ urn }) => !refused.some((resource) => resource.urn === urn));
}

test("a harmful replacement is refused, even without a preview", async () => {
  const before = [await containersOf(stack), project.hostAgentPid(stack)];
  for (const option of ["--target-replace=**::departure", "--replace=**"]) {
    expect(await pulumi.fail("up", option, ...atOnce)).toContain("a step of the destroy would run");
  }
  expect([await containersOf(stack), project.hostAgentPid(stack)]).toEqual(before);
  await expectWorking();
});

test("all other resources can be replaced at once", async () => {
  const before = await containersWith(stack, {});
  await pulumi.succeed(
    "up",
    ...(await replaceable()).map(({ urn }) => `--replace=${urn}`),
    ...atOnce,
  );
  expect((await containersWith(stack, {})).filter((id) => before.includes(id))).toEqual([]);
  await expectWorking();
  await pulumi.succeed("preview", "--expect-no-changes");
});

test(
  `${steps} resources can be replaced one by one (SERF_RANDOM_SEED=${seed})`,
  { timeout: (steps + 1) * 120_000 },
  async () => {
    const random = randomNumbers(seed);
    const resources = (await replaceable()).filter(({ type }) => /^(docker|command):/.test(type));
    const shuffled = resources
      .map((resource) => ({ ...resource, order: random() }))
      .sort((a, b) => a.order - b.order);
    for (const { urn } of shuffled.slice(0, steps)) {
      const option = random() < 0.5 ? "--replace" : "--target-replace";
      console.log(`${option} ${urn}`);
      const { code, output } = await pulumi.run("up", option, urn, ...atOnce);
      // Without the release, a new instance is not started, and the old one keeps serving.
      if (option === "--replace" || !output.includes("add `--target-dependents`"))
        expect(code, output).toBe(0);
      await expectWorking();
    }
  },
);

test("the step that removes the members survives `state taint`, which the program cannot see", async () => {
  const { urn } = (await pulumi.resources()).find(({ urn }) => urn.endsWith("::departure"))!;
  await pulumi.succeed("state", "taint", urn, "--yes");
  await pulumi.succeed("up", ...atOnce);
  await expectWorking();
  await pulumi.succeed("preview", "--expect-no-changes");
});

test("a destroy leaves only the data", async () => {
  await pulumi.succeed("destroy", ...atOnce);
  expect(await remainsOf(stack)).toEqual([`volume serf-${stack}-db-1-data`]);
});
