import { once } from "node:events";
import { createServer } from "node:net";
import { networkInterfaces } from "node:os";
import { beforeEach, describe, expect, test } from "vitest";
import { docker } from "../../support/docker.ts";
import { skipFor } from "../support/describeUnless.ts";
import { whyEngineIsElsewhere, whyPortsAreUnreachable } from "../support/enginePlace.ts";
import { servedDuring } from "../support/load.ts";
import { containersWith, remainsOf } from "../support/inspect.ts";
import { projectWith } from "../support/stack.ts";

// Web servers behind the balancer, with requests during every change. The tests run in order.

const stack = "e2e-apps";
const port = 18_090;
const site = { build: "./examples/web", port: 8000, check: "/", stopTimeout: 5 };
const url = `http://127.0.0.1:${port}/`;

/** The stack with this many instances and these settings of their app. */
const settings = (count: number, app: object = {}, at = port, address = "127.0.0.1") => ({
  subnet: "172.31.206.0/24",
  gossipPort: 18_091,
  rpcPort: 18_092,
  hostAgent: false,
  joiners: 0,
  groups: { web: { count, app: { ...site, ...app } } },
  balancer: { port: at, address },
});

const skipReason = await whyPortsAreUnreachable();
beforeEach((context) => skipFor(context, skipReason));

const project = projectWith({ [stack]: settings(1) }, { isUp: skipReason === undefined });
const configure = (...changes: Parameters<typeof settings>) =>
  project.configure(stack, settings(...changes));

/** Runs the action under load, at most 200 requests per second: more would starve the action of CPU. */
async function underLoad<T>(work: () => Promise<T>): Promise<T> {
  const { failures, done } = await servedDuring(url, 51, work, 50);
  expect(failures).toEqual({});
  return done;
}

const answer = async () => (await (await fetch(url)).text()).trim();

const instances = () =>
  containersWith(stack, { role: "app" }, "--all", "--format", '{{.Label "serf.member"}}');

test("an app is served through the balancer, and the members' tags say where it is", async () => {
  expect(await answer()).toBe("Hello from web-1");
  const members = await project.succeed("members", "--stack", stack);
  expect(members).toMatch(/serf-e2e-apps-web-1 .*app=8000/);
  // Other containers on the network find it by its member's name, and all instances by the group's.
  for (const host of [`serf-${stack}-web-1.internal`, "web"]) {
    const get = ["exec", `serf-${stack}-seed`, "wget", "-qO-", `http://${host}:8000`];
    expect(await docker(get)).toContain("Hello from web-1");
  }
});

test("its status, its log and a shell are available", async () => {
  const status = await project.succeed("status", "--stack", stack);
  expect(status).toContain(`Stack ${stack} is healthy.`);
  expect(status).toMatch(/^web +1 of 1 +serf-e2e-apps:web-\S+ +1 +1 +\d+$/m);
  const shell = await project.succeed("shell", "--stack", stack, "web-1", "cat /www/index.html");
  expect(shell).toBe("Hello from web-1\n");
  const log = await project.succeed("logs", "--stack", stack, "web", "--agents", "--tail", "all");
  expect(log).toMatch(/^web-1 +.*Serf agent running!$/m);
});

test("a balancer that runs but does not respond is unhealthy", async () => {
  const balancer = `serf-${stack}-balancer-1`;
  const signal = (name: string) =>
    docker(["exec", balancer, "sh", "-c", `kill -${name} $(pidof haproxy)`]);
  await signal("STOP");
  const output = await project.exit(1, "status", "--stack", stack);
  await signal("CONT");
  expect(output).toContain(`${balancer} runs, but HAProxy does not answer in time`);
  // The checks that it missed meanwhile may count as failed for a moment.
  await expect.poll(answer, { timeout: 30_000 }).toBe("Hello from web-1");
});

test("replacing its only instance drops no requests", async () => {
  configure(1, { environment: { GREETING: "Good morning" } });
  await underLoad(() => project.succeed("start", "--stack", stack));
  expect(await answer()).toBe("Good morning from web-1");
  expect(await instances()).toEqual([`serf-${stack}-web-1`]);
});

test("added instances get requests, and scaling down drops none", async () => {
  configure(3);
  await underLoad(() => project.succeed("start", "--stack", stack));
  const answers = new Set(await Promise.all(Array.from({ length: 30 }, answer)));
  expect([...answers].sort()).toEqual(
    ["web-1", "web-2", "web-3"].map((item) => `Hello from ${item}`),
  );
  configure(2);
  await underLoad(() => project.succeed("start", "--stack", stack));
  expect(await instances()).toEqual([1, 2].map((index) => `serf-${stack}-web-${index}`));
});

describe("a broken change is not released", () => {
  test("a new version that exits, and apps that do not respond", async () => {
    const { groups, ...others } = settings(2, { user: "77777" });
    const silent = (path: string, app: object) => ({
      count: 1,
      app: { ...site, path, startTimeout: 3, ...app },
    });
    project.configure(stack, {
      ...others,
      groups: {
        ...groups,
        lost: silent("/lost", { check: "/missing" }),
        deaf: silent("/deaf", { port: 8001 }),
      },
    });
    const output = await underLoad(() => project.refuse("start", "--stack", stack));
    expect(output).toMatch(/the instance web-1 exited[^]*?Permission denied/);
    expect(output).toContain(
      "the instance lost-1 answers with 404 Not Found at port 8000/missing, and 3 s are over",
    );
    expect(output).toMatch(
      /the instance deaf-1 does not answer.* at port 8001\/, and 3 s are over/,
    );
  });

  test("a balancer port that another program is using", async (context) => {
    skipFor(context, await whyEngineIsElsewhere());
    const other = createServer().listen(port + 3, "127.0.0.1");
    await once(other, "listening");
    configure(2, {}, port + 3);
    const output = await project.refuse("start", "--stack", stack);
    other.close();
    expect(output).toContain(
      `balancer.port is ${port + 3}, but TCP port ${port + 3} on 127.0.0.1 is in use; choose another`,
    );
  });

  test("and the next `up` repairs it", async () => {
    configure(2);
    await underLoad(() => project.succeed("start", "--stack", stack));
    expect(await instances()).toEqual([1, 2].map((index) => `serf-${stack}-web-${index}`));
    const preview = await project.succeed("preview", "--stack", stack);
    expect(preview).toMatch(/\d+ unchanged/);
    expect(preview).not.toMatch(/to (create|update|replace|delete)/);
  });
});

test("the balancer moves its port from one address to all addresses", async () => {
  const addresses = Object.values(networkInterfaces()).flatMap((all = []) => all);
  const hasIPv6 = addresses.some(({ address }) => address === "::1");
  configure(2, {}, port, hasIPv6 ? "::" : "0.0.0.0");
  await project.succeed("start", "--stack", stack);
  for (const host of ["127.0.0.1", ...(hasIPv6 ? ["[::1]"] : [])]) {
    const response = await fetch(`http://${host}:${port}/`);
    expect(await response.text()).toMatch(/^Hello from web-\d$/m);
  }
});

test("a stop leaves nothing behind", async () => {
  await project.succeed("stop", "--yes", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
});
