import { chmodSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { containersWith } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// Operator tasks on running apps and on missing containers. The tests run in order.

const stack = "e2e-operation";
const port = 18_606;
const named = (part: string) => `serf-${stack}-${part}`;
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });

const pulumi = (...args: string[]) => project.succeed("pulumi", ...args, "--stack", stack);
const start = () => project.succeed("start", "--stack", stack);
const answers = async () => {
  const all = Array.from({ length: 10 }, () => fetch(`http://127.0.0.1:${port}/`));
  const texts = (await Promise.all(all)).map((answer) => answer.text());
  return [...new Set(await Promise.all(texts))].sort();
};
const fromAll = [1, 2].map((index) => `Hello from web-${index}\n`);

/** The container of an instance. */
async function instance(member: string): Promise<string> {
  return (await containersWith(stack, { role: "app", member: named(member) })).join();
}

beforeAll(async () => {
  project.write("docker/handlers/broken", "#!/bin/sh\necho 'no such recipe' >&2\nexit 3\n");
  chmodSync(project.path("docker", "handlers", "broken"), 0o755);
  const build = "./examples/web";
  project.configure(stack, {
    joiners: 0,
    handlers: { broken: ["user:cook"] },
    groups: {
      web: { count: 2, app: { build, port: 8000, check: "/" } },
      jobs: {
        count: 1,
        app: { build, user: "1000:1234", init: true, limits: { memory: 64, cpus: 0.5 } },
      },
    },
    balancer: { port },
  });
  await start();
});

test("a worker runs as its user and within its limits, and gets no requests", async () => {
  const format =
    "{{.Config.User}} {{.HostConfig.Init}} {{.HostConfig.Memory}} {{.HostConfig.CpuQuota}}";
  const set = await docker(["inspect", "--format", format, await instance("jobs-1")]);
  expect(set).toBe(`1000:1234 true ${64 * 2 ** 20} 50000\n`);
  expect(await answers()).toEqual(fromAll);
});

test("`logs -- --follow` shows a handler's errors immediately, with the member's name", async () => {
  const { child, ended } = project.start("logs", "web", "--follow", "--stack", stack);
  let shown = "";
  child.stdout!.on("data", (text: string) => (shown += text));
  await expect.poll(() => shown, { timeout: 20_000 }).toMatch(/^web-2 /m);
  await project.succeed("event", "cook", "--stack", stack);
  await expect.poll(() => shown, { timeout: 20_000 }).toMatch(/^web-1 .*no such recipe/m);
  child.kill();
  await ended;
});

test("`logs -- --follow` shows all lines of a container that starts later", async () => {
  const { child, ended } = project.start(
    "logs",
    "web",
    "--follow",
    "--tail",
    "1",
    "--agents",
    "--stack",
    stack,
  );
  let shown = "";
  child.stdout!.on("data", (text: string) => (shown += text));
  await expect.poll(() => shown, { timeout: 20_000 }).toMatch(/^web-2 /m);
  await docker(["rm", "--force", `serf-${stack}-web-2`]);
  await start();
  await expect.poll(() => shown, { timeout: 20_000 }).toMatch(/^web-2 .*Starting Serf agent/m);
  child.kill();
  await ended;
});

test("drift reports a missing instance, and the next `up` recreates only that instance", async () => {
  const kept = await instance("web-1");
  await docker(["rm", "--force", await instance("web-2")]);
  const drift = await project.exit(1, "drift", "--json", "--stack", stack);
  const what = expect.stringContaining("-web-2-app") as string;
  expect(JSON.parse(drift)).toEqual([expect.objectContaining({ what, found: "removed" })]);
  await start();
  expect(await answers()).toEqual(fromAll);
  expect(await instance("web-1")).toBe(kept);
});

test("`refresh` and `up --target` work with an app", async () => {
  await pulumi("refresh", "--yes", "--skip-preview");
  expect(await project.succeed("preview", "--stack", stack)).toMatch(/Resources:\s+\d+ unchanged/);
  await docker(["rm", "--force", await instance("web-2")]);
  // On its own, the container would be created but not started.
  const up = ["up", "--yes", "--skip-preview", "--target", "**::web-2-app"];
  const output = await project.refuse("pulumi", ...up, "--stack", stack);
  expect(output).toContain("add `--target-dependents`. The previous containers keep running.");
  await pulumi(...up, "--target-dependents");
  expect(await instance("web-2")).not.toBe("");
  await start();
  expect(await answers()).toEqual(fromAll);
});
