import { chmodSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { addressesOf, containersWith, fieldOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { idle, scriptedGroup } from "./scripted.ts";

// Operator tasks on running apps and on missing containers. The tests run in order.

const stack = "e2e-operation";
const port = 18_606;
const named = (part: string) => `serf-${stack}-${part}`;
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });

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

function configure(): void {
  const build = "./examples/web";
  const crashing = `[ ! -e /crash ] || { sleep 4; exit 3; }; ${idle}`;
  project.configure(stack, {
    joiners: 0,
    handlers: { broken: ["user:cook"] },
    groups: {
      web: { count: 2, app: { build, port: 8000, check: "/", startTimeout: 5 } },
      jobs: {
        count: 1,
        app: { build, user: "1000:1234", init: true, limits: { memory: 64, cpus: 0.5 } },
      },
      worker: scriptedGroup(crashing, { minUptime: 1 }),
    },
    balancer: { port },
  });
}

beforeAll(async () => {
  project.write("docker/handlers/broken", "#!/bin/sh\necho 'no such recipe' >&2\nexit 3\n");
  chmodSync(project.path("docker", "handlers", "broken"), 0o755);
  project.writeImage("plain", []);
  configure();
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

test("an `up` without changes fails while an app is unhealthy, and while HAProxy hangs, which `drift` finds as well", async () => {
  const web = await instance("web-1");
  const signal = (name: string) =>
    docker(["exec", named("balancer-1"), "sh", "-c", `kill -${name} $(pidof haproxy)`]);
  await docker(["exec", web, "mv", "/www/index.html", "/www/kept"]);
  await signal("STOP");
  const up = await project.run("start", "--stack", stack);
  await docker(["exec", web, "mv", "/www/kept", "/www/index.html"]);
  const drift = await project.run("drift", "--json", "--stack", stack);
  await signal("CONT");
  expect([up.code === 0, drift.code]).toEqual([false, 1]);
  expect(up.output).toMatch(/these are down:\s+groups\.web\.app: .* 404/);
  expect(up.output).toContain(`${named("balancer-1")}: HAProxy does not answer`);
  expect(drift.output).toContain("HAProxy in");
});

test("drift reports a missing instance and proxy, the next `up` recreates only what is missing, and `logs -- --follow` shows all lines of a new member", async () => {
  const options = ["--follow", "--tail=1", "--agents", `--stack=${stack}`];
  const { child, ended } = project.start("logs", "web", ...options);
  let shown = "";
  child.stdout!.on("data", (text: string) => (shown += text));
  await expect.poll(() => shown, { timeout: 20_000 }).toMatch(/^web-2 /m);
  const proxy = named("web-proxy");
  const [kept, address] = [await instance("web-1"), await addressesOf(proxy)];
  await docker(["rm", "--force", "--volumes", await instance("web-2"), proxy]);
  const drift = await project.exit(1, "drift", "--json", "--stack", stack);
  const removed = ["-web-2-app", proxy].map((name): unknown =>
    expect.objectContaining({ what: expect.stringContaining(name) as string, found: "removed" }),
  );
  expect(JSON.parse(drift)).toEqual(expect.arrayContaining(removed));
  expect(JSON.parse(drift)).toHaveLength(removed.length);
  await docker(["rm", "--force", named("web-2")]);
  await start();
  await expect.poll(() => shown, { timeout: 20_000 }).toMatch(/^web-2 .*Starting Serf agent/m);
  child.kill();
  await ended;
  expect(await answers()).toEqual(fromAll);
  expect([await instance("web-1"), await addressesOf(proxy)]).toEqual([kept, address]);
  const get = ["exec", named("seed"), "wget", "-qO-", "http://web:8000"];
  expect(fromAll).toContain(await docker(get));
});

test("`up --target` works with an app", async () => {
  await docker(["rm", "--force", await instance("web-2")]);
  // On its own, the container would be created but not started.
  const up = ["up", "--yes", "--skip-preview", "--target", "**::web-2-app"];
  const output = await project.refuse("pulumi", ...up, "--stack", stack);
  expect(output).toContain("add `--target-dependents`. The previous containers keep running.");
  await project.succeed("pulumi", ...up, "--target-dependents", "--stack", stack);
  expect(await instance("web-2")).not.toBe("");
});

test("`logs -- --follow` continues after a restart, and repeats no line", async () => {
  const options = ["--follow", "--tail=1000", "--agents", `--stack=${stack}`];
  const { child, ended } = project.start("logs", "web-2", ...options);
  let shown = "";
  child.stdout!.on("data", (text: string) => (shown += text));
  const starts = () => shown.match(/Starting Serf agent\.\.\./g)?.length;
  await expect.poll(starts, { timeout: 20_000 }).toBe(1);
  await docker(["restart", named("web-2")], 60_000);
  await expect.poll(starts, { timeout: 20_000 }).toBe(2);
  await start();
  expect(await answers()).toEqual(fromAll);
  expect(starts()).toBe(2);
  // As `head` does. The next line then finds the pipe closed.
  child.stdout!.destroy();
  await project.succeed("event", "cook", "--stack", stack);
  await ended;
  expect(child.exitCode).toBe(0);
});

test("a crash loop is never healthy", async () => {
  const worker = await instance("worker-1");
  // Detached, because the shell is killed with its container and may not get to exit.
  await docker(["exec", "--detach", worker, "sh", "-c", "touch /crash; kill 1"]);
  await expect.poll(() => fieldOf(worker, "RestartCount"), { timeout: 15_000 }).not.toBe("0");
  for (let round = 0; round < 3; round++) {
    expect(await project.exit(1, "status", "--stack", stack)).toMatch(
      /RESTARTS\n\S+-worker-1 +[1-9]/,
    );
    await pause(1000);
  }
});
