import { afterAll, beforeAll, expect, test } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { ask } from "../../support/ask.ts";
import { busyboxImage, haproxyImage } from "../../support/baseImages.ts";
import { servedDuring } from "../../support/load.ts";
import { fieldOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// Two balancers, at least one of which is always up. The tests run in order.

const stack = "e2e-balancers";
const [port, tcpPort] = [18_608, 18_609];
const url = `http://127.0.0.1:${port}/`;
const enough = 10_000;
const otherImage = `serf-${stack}-haproxy:other`;
const balancer = (index: number) => `serf-${stack}-balancer-${index}`;

const site = { build: "examples/web", port: 8000, check: "/", stopTimeout: 5 };
const web = { count: 2, app: site };
const script = String.raw`mkdir /www/cgi-bin; printf '#!/bin/sh\nsleep 15; echo; echo done' > /www/cgi-bin/slow
chmod +x /www/cgi-bin/slow; exec httpd -f -p 8000 -h /www`;
const entrypoint = ["sh", "-c", script];
const slow = {
  count: 1,
  app: { build: site.build, entrypoint, port: 8000, path: "/cgi-bin", stopTimeout: 20 },
};
const settings = { hostAgent: false, joiners: 0, groups: { web, slow } };
const project = projectWith({ [stack]: { ...settings, balancer: { port } } }, { timeout: 600_000 });

const start = () => project.succeed("start", "--stack", stack);
const underLoad = (work: () => Promise<unknown>) => servedDuring(url, enough, work);

beforeAll(async () => {
  await docker(["tag", await haproxyImage(), otherImage]);
});

afterAll(() => docker(["image", "rm", otherImage]));

test("a second balancer serves the site before its release, even if the release fails", async () => {
  const ill = { ...web, app: { ...site, check: "/none" } };
  project.configure(stack, {
    ...settings,
    balancer: { port, count: 2 },
    groups: { web: ill, slow },
  });
  expect(await project.refuse("start", "--stack", stack)).toContain("/none");
  expect((await underLoad(() => Promise.resolve())).failures).toEqual({});
  project.configure(stack, { ...settings, balancer: { port, count: 2 } });
  expect((await underLoad(start)).failures).toEqual({});
});

const more = { count: 2, port, maxConnections: 500 };
const tcp = { web, slow, echo: { count: 1, app: { ...site, check: undefined, tcp: tcpPort } } };

test.each<[string, object, isReplaced: boolean]>([
  ["an app with a port of its own", { balancer: { port, count: 2 }, groups: tcp }, false],
  [
    "another image, and another version of Serf",
    { balancer: { ...more, image: otherImage }, groups: tcp, serfVersion: "0.10.4" },
    true,
  ],
  [
    "a few members at a time",
    { balancer: { ...more, maxConnections: 400 }, maxUnavailable: 2 },
    true,
  ],
])("%s drops no requests", async (_, changed, isReplaced) => {
  const before = await Promise.all([1, 2].map((index) => fieldOf(balancer(index), "Id")));
  const held = await fieldOf(`${balancer(1).slice(0, -2)}-port-${port}`, "Id");
  project.configure(stack, { ...settings, ...changed });
  expect((await underLoad(start)).failures).toEqual({});
  const after = await Promise.all([1, 2].map((index) => fieldOf(balancer(index), "Id")));
  expect(after.map((id, index) => id !== before[index])).toEqual([isReplaced, isReplaced]);
  expect(await fieldOf(`${balancer(1).slice(0, -2)}-port-${port}`, "Id")).toBe(held);
});

test("a replaced balancer finishes its requests, up to the app's stopTimeout", async () => {
  const before = await Promise.all([1, 2].map((index) => fieldOf(balancer(index), "Id")));
  project.configure(stack, { ...settings, balancer: { ...more, maxConnections: 300 } });
  const responses: Promise<string>[] = [];
  const visitors = setInterval(() => {
    responses.push(ask(port, "/cgi-bin/slow").then(({ text }) => text, String));
  }, 500);
  await start().finally(() => {
    clearInterval(visitors);
  });
  expect(new Set(await Promise.all(responses))).toEqual(new Set(["done"]));
  for (const index of [1, 2]) expect(before).not.toContain(await fieldOf(balancer(index), "Id"));
});

test("a killed balancer drops only its in-flight requests, and restarts", async () => {
  const state = () => fieldOf(balancer(1), "State.Pid");
  const before = await state();
  const { failures } = await underLoad(async () => {
    // Not through the Docker engine, which would treat that as an intentional stop.
    await run("kill", ["-KILL", before]);
    await expect.poll(state, { timeout: 30_000 }).not.toBe("0");
  });
  const { aborted = 0, ECONNRESET = 0, ...others } = failures;
  expect(others).toEqual({});
  // The number of connections.
  expect(aborted + ECONNRESET).toBeLessThanOrEqual(10);
  expect(await state()).not.toBe(before);
});

test("a balancer that fails to start does not affect the other", async () => {
  // It has no HAProxy.
  const image = await busyboxImage();
  project.configure(stack, { ...settings, balancer: { ...more, image }, groups: tcp });
  const before = await fieldOf(balancer(2), "Id");
  const served = await underLoad(async () => {
    expect(await project.refuse("start", "--stack", stack)).toMatch(
      /has stopped.*balancer-1: HAProxy is not started/s,
    );
  });
  expect(served.failures).toEqual({});
  expect(await fieldOf(balancer(2), "Id")).toBe(before);
  project.configure(stack, { ...settings, balancer: more, groups: tcp });
  expect((await underLoad(start)).failures).toEqual({});
  expect(await start()).toContain("unchanged");
});
