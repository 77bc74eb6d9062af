import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { servedDuring } from "../../support/load.ts";
import { addressesOf, remainsOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { proxyTo, scriptedGroup, ScriptedStack, serve } from "./scripted.ts";

// A group's name stays usable for a client that has resolved it once. The tests run in order.

const stack = "e2e-addresses";
const port = 18_171;
const url = `http://127.0.0.1:${port}/`;
const proxy = `serf-${stack}-api-proxy`;
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);

function declare(VERSION: string, script = serve(8000, 9000), count = 2): void {
  const api = { port: 8000, check: "/", internal: true, environment: { VERSION } };
  site.declare(
    {
      api: scriptedGroup(script, api, count),
      front: scriptedGroup(proxyTo("api"), { port: 8000, check: "/", after: ["api"] }),
    },
    { balancer: { port } },
  );
}

const answer = async () => (await (await fetch(url)).text()).trim();

/** The distinct responses to many requests. */
async function answers(place: string): Promise<string[]> {
  const script = `for i in $(seq 30); do timeout 3 wget -qO- http://${place} || echo down; done`;
  return [...new Set((await site.exec("front", script)).split("\n"))].sort();
}

async function withoutFailedRequests<T>(work: () => Promise<T>): Promise<T> {
  const { failures, done } = await servedDuring(url, 51, work, 100);
  expect(failures).toEqual({});
  return done;
}

beforeAll(async () => {
  declare("1");
  await site.start();
});

test("the name reaches every port of the app, and the instances have a separate name", async () => {
  expect([await answer(), await site.get("api:9000")]).toEqual(["1", "1"]);
  expect(await site.get("api:9001")).toBe("down");
  const resolved = await site.exec("front", "nslookup -type=a instances.api.");
  for (const instance of await site.running("api")) {
    expect(resolved).toContain((await addressesOf(instance))[0]);
  }
  await project.succeed("pulumi", "preview", "--refresh", "--expect-no-changes", "--stack", stack);
});

test("releases drop no request from a client that resolved the name only once", async () => {
  const front = await site.running("front");
  for (const version of ["2", "3"]) {
    declare(version, `sleep 2; ${serve(8000, 9000)}`);
    await withoutFailedRequests(() => site.start());
    expect(await answer()).toBe(version);
  }
  expect(await site.running("front")).toEqual(front);
});

test("a version that is not ready gets no connections on any port", async () => {
  declare("bad", serve(9000));
  const release = { isOver: false };
  const refusal = withoutFailedRequests(() => site.refuse()).finally(() => (release.isOver = true));
  while (!release.isOver) expect(await answers("api:9000")).toEqual(["3"]);
  expect(await refusal).toContain("The previous version is still serving.");
});

test("all instances get connections, and an unhealthy one gets none until it recovers", async () => {
  declare("4", `VERSION=$(hostname); ${serve(8000, 9000)}`);
  await site.start();
  expect(await answers("api:8000")).toEqual(["api-1", "api-2"]);
  const ill = await site.exec("api", "mv /www/index.html /kept; hostname");
  const others = ["api-1", "api-2"].filter((name) => name !== ill);
  await expect.poll(() => answers("api:8000"), { timeout: 15_000 }).toEqual(others);
  await site.exec("api", "mv /kept /www/index.html");
  await expect.poll(() => answers("api:8000"), { timeout: 15_000 }).toHaveLength(2);
});

test("the address survives a restart of the instances and of the proxy, and its removal", async () => {
  const before = await addressesOf(proxy);
  await docker(["restart", ...(await site.running("api")), proxy], 60_000);
  await expect.poll(() => answers("api:8000"), { timeout: 30_000 }).toEqual(["api-1", "api-2"]);
  await docker(["rm", "--force", "--volumes", proxy]);
  expect(await project.exit(1, "drift", "--stack", stack)).toContain(proxy);
  await site.start();
  expect(await addressesOf(proxy)).toEqual(before);
  expect(await answer()).toMatch(/^api-\d$/);
});

test("a connection that outlasts stopTimeout is reported", async () => {
  await site.exec("front", "(sleep 50 | nc api 8000) > /dev/null 2>&1 &");
  declare("5", serve(8000), 1);
  expect(await site.start()).toMatch(/stopTimeout: after 2 s .* with 1 open connection/);
});

test("a stop leaves nothing behind", async () => {
  await project.succeed("stop", "--yes", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
});
