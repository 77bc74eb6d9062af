import { beforeAll, describe, expect, test } from "vitest";
import type { Status } from "../../../../cli/status/types.ts";
import { poll } from "../../../../lib/system/poll.ts";
import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { containersWith, fieldOf } from "../../support/inspect.ts";
import { Load } from "../../support/load.ts";
import { projectWith } from "../../support/stack.ts";
import { idle, scriptedGroup, ScriptedStack } from "./scripted.ts";

// Instances whose port stays open while their requests and their health command fail. The tests run in order.

const [stack, port] = ["e2e-unhealthy", 18_934];
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 850_000 });
const site = new ScriptedStack(project, stack);
const soon = { timeout: 60_000, interval: 250 };

const page = "/dev/shm/www/index.html";
const repair = `hostname > ${page}`;
const script = `mkdir -p /dev/shm/www; ${repair}; httpd -p 8000 -h /dev/shm/www; ${idle}`;

function declare(app: object = {}, balancer: object = {}): void {
  const groupOf = (name: string, own: object, count = 2) => {
    const common = { port: 8000, path: `/${name}`, stripPath: true, startTimeout: 30 };
    return scriptedGroup(script, { ...common, ...own, ...app }, count);
  };
  const checkCommand = ["test", "-e", page];
  const containerOptions = { readOnly: true };
  const groups = {
    configured: groupOf("configured", { checkCommand, user: "65534" }),
    imaged: groupOf("imaged", { build: "./checked" }),
    sealed: groupOf("sealed", { checkCommand, containerOptions }, 1),
  };
  site.declare(groups, { balancer: { port, ...balancer } });
}

async function instance(name: string): Promise<string> {
  return (await containersWith(stack, { member: `serf-${stack}-${name}` })).join();
}

/** Runs a script in an instance, and returns a moment after Docker has noticed the result. */
async function make(name: string, health: string, change: string): Promise<void> {
  const id = await instance(name);
  await docker(["exec", id, "sh", "-c", change]);
  await expect.poll(() => fieldOf(id, "State.Health.Status"), soon).toBe(health);
  await pause(2000);
}

/** The distinct answers to 40 requests through the balancer, and to 40 at the group's name. */
async function answers(group: string): Promise<string[][]> {
  const throughBalancer = await Promise.all(
    Array.from({ length: 40 }, async () => {
      const response = await fetch(`http://127.0.0.1:${port}/${group}/`);
      return response.ok ? (await response.text()).trim() : String(response.status);
    }),
  );
  const loop = `for i in $(seq 40); do wget -qO- http://${group}:8000/ || echo failed; done`;
  const byName = await docker(["exec", `serf-${stack}-seed`, "sh", "-c", loop], 60_000);
  return [throughBalancer, byName.trim().split("\n")].map((all) => [...new Set(all)].sort());
}

let firstOutput = "";

beforeAll(async () => {
  // It hangs instead of failing. The provider reads the start period back as 1m30s.
  const options = "--interval=2s --timeout=2s --retries=2 --start-period=90s";
  site.writeImage("checked", `HEALTHCHECK ${options} CMD test -e ${page} || exec sleep 60`);
  declare();
  firstOutput = await site.start();
  // Docker counts no failure in the start period, until a check has passed.
  for (const id of await site.running("imaged"))
    await poll(() => fieldOf(id, "State.Health.Status"), {
      ...soon,
      until: (found) => found === "healthy",
    });
}, 900_000);

describe.each(["configured", "imaged"])("the app %s", (group) => {
  const [first, second] = [`${group}-1`, `${group}-2`];
  const both = [first, second];

  test("sends no requests to an unhealthy instance, until it is healthy again", async () => {
    const load = new Load(`http://127.0.0.1:${port}/${group}/`, 4, 20);
    await make(first, "unhealthy", `rm ${page}`);
    expect(await answers(group)).toEqual([[second], [second]]);
    expect((await load.end()).failures).toHaveProperty("404");
    expect(await project.exit(1, "status", "--stack", stack)).toMatch(
      new RegExp(`${first} is unhealthy: it fails (its checkCommand|the HEALTHCHECK)`),
    );
    await make(first, "healthy", repair);
    expect(await answers(group)).toEqual([both, both]);
  });

  test("answers 503 if all are unhealthy, and a restart brings one back", async () => {
    await Promise.all(both.map((name) => make(name, "unhealthy", `rm ${page}`)));
    expect(await answers(group)).toEqual([["503"], ["failed"]]);
    await docker(["restart", await instance(first)], 60_000);
    await expect.poll(() => answers(group), soon).toEqual([[first], [first]]);
    await make(second, "healthy", repair);
  });
});

test("a read-only instance is warned of, and is not said to be serving", async () => {
  const warning = /groups\.sealed\.app\.containerOptions\.readOnly .* set `check`/;
  expect(firstOutput).toMatch(warning);
  const preview = ["preview", "--expect-no-changes", "--stack", stack];
  expect(await project.succeed("pulumi", ...preview)).toMatch(warning);
  await make("sealed-1", "unhealthy", `rm ${page}`);
  const output = await project.exit(1, "status", "--json", "--stack", stack);
  const { groups } = JSON.parse(output.slice(output.indexOf("{"))) as Status;
  expect(groups.find(({ group }) => group === "sealed")!.app).toMatchObject({ running: 1, up: 0 });
  await make("sealed-1", "healthy", repair);
});

test("an instance stays out while HAProxy reloads", async () => {
  await make("imaged-1", "unhealthy", `rm ${page}`);
  const load = new Load(`http://127.0.0.1:${port}/imaged/`, 4, 10);
  declare({}, { answerTimeout: 99 });
  const output = await site.refuse();
  expect((await load.end()).failures).toEqual({});
  expect(output).toMatch(/deployed as declared.*imaged-1 fails the HEALTHCHECK/s);
});

test("a release replaces an unhealthy instance", async () => {
  declare({ stopFirst: true });
  await site.start();
  await make("imaged-1", "unhealthy", `rm ${page}`);
  // The new container takes over the same server of the balancer.
  declare({ stopFirst: true, environment: { VERSION: "2" } });
  await site.start();
  expect(await project.succeed("status", "--stack", stack)).toContain("is healthy");
});

test("with `check`, no container is replaced, and the image's command no longer counts", async () => {
  const before = await site.running("imaged");
  declare({ stopFirst: true, environment: { VERSION: "2" }, check: "/other.html" });
  for (const id of await containersWith(stack, { role: "app" }))
    await docker(["exec", id, "touch", "/dev/shm/www/other.html"]);
  await make("imaged-1", "unhealthy", `rm ${page}`);
  expect(await site.start()).not.toContain("readOnly");
  expect(await site.running("imaged")).toEqual(before);
  await expect
    .poll(() => answers("imaged"), soon)
    .toEqual([
      ["404", "imaged-2"],
      ["failed", "imaged-2"],
    ]);
});
