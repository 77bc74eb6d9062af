import { expect, test } from "vitest";
import { PageServer, pageState } from "../../../cli/support/status/pageServer.ts";
import { docker } from "../../support/docker.ts";
import { remainsOf } from "../support/inspect.ts";
import { projectWith } from "../support/stack.ts";
import { servedPage } from "./servedPage.ts";

// The page of `npm run status -- --serve`, as a browser shows it. The tests run in order.

const stack = "e2e-page";
const site = { build: "./examples/web", port: 8000, check: "/" };

const project = projectWith({
  [stack]: {
    subnet: "172.31.204.0/24",
    gossipPort: 18_150,
    rpcPort: 18_151,
    hostAgent: false,
    joiners: 0,
    groups: { web: { count: 2, tags: { zone: "east" }, app: site } },
    balancer: { port: 18_152 },
  },
});
const { url, open } = servedPage(project, stack);

test("the server sends the state of the cluster, without a secret", async () => {
  const stop = new AbortController();
  const response = await fetch(new URL("state", url()), { signal: stop.signal });
  const reader = (response.body as ReadableStream<Uint8Array>).getReader();
  const text = Buffer.from((await reader.read()).value!).toString();
  stop.abort();
  expect(text).toContain(`"title":"Stack ${stack} is healthy."`);
  const secrets = await docker([
    ...["exec", `serf-${stack}-seed`, "cat"],
    ...["/etc/serf/config/rpc-token", "/etc/serf/config/keyring"],
  ]);
  for (const [secret] of secrets.matchAll(/[\w+/=-]{20,}/g)) expect(text).not.toContain(secret);
  expect(secrets).toMatch(/[\w+/=-]{20,}/);
});

test("the page shows a killed member, and how to repair it", async (context) => {
  const page = await open(context);
  const member = page.getByRole("button", { name: "web-2" });
  const isHealthy = async () => {
    await page.getByRole("heading", { name: `Stack ${stack} is healthy.` }).waitFor();
    await member.filter({ hasText: "requests/s" }).waitFor();
  };
  await isHealthy();
  await member.filter({ hasText: "zone=east" }).waitFor();
  expect(await page.getByRole("link").getAttribute("href")).toBe("http://127.0.0.1:18152");
  await docker(["kill", `serf-${stack}-web-2`]);
  await member.filter({ hasText: "exited" }).waitFor();
  await page.getByText("container-die web-2").first().waitFor();
  await page.getByText(`The next npm start -- --stack ${stack} repairs:`).waitFor();
  await page.getByText(`The container serf-${stack}-web-2 has exited.`).waitFor();
  await page.getByText("member-failed web-2").first().waitFor();
  await project.succeed("start", "--stack", stack);
  await isHealthy();
});

test("a hundred members fit, are navigable by keyboard, and their data is never rendered as markup", async (context) => {
  const server = await PageServer.start(0);
  const members = Array.from({ length: 100 }, (_, index) => ({
    name: index === 1 ? "<img src=x>" : `serf-web-${index}`,
    group: "web",
    host: index < 50 ? "east" : "west",
    address: "10.0.0.1",
    status: "alive",
    tags: { note: "<img src=x>" },
    app: undefined,
    seenBy: index === 0 ? {} : { "serf-web-0": index },
  }));
  const status = { groups: [], members, waiting: [], faults: [] };
  server.publish({ ...pageState("large", "serf-", status, false), events: [] });
  try {
    const page = await open(context, server.url, { viewport: { width: 1280, height: 1000 } });
    await page.getByRole("button", { name: "web-99" }).waitFor();
    expect(await page.getByRole("button").count()).toBe(100);
    expect(await page.locator("img").count()).toBe(0);
    const [height, width] = await page.evaluate<[number, number]>(
      "[document.body.scrollHeight, document.documentElement.scrollWidth]",
    );
    expect(height).toBeLessThan(1500);
    expect(width).toBeLessThanOrEqual(1280);

    await page.keyboard.press("Tab");
    await page.keyboard.press("ArrowRight");
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { name: "<img src=x>" }).waitFor();
    const detail = page.getByRole("region", { name: "The chosen member" });
    await detail.getByText("web-0 1.0 ms").waitFor();
    await page.keyboard.press("Escape");
    await detail.waitFor({ state: "hidden" });
  } finally {
    server.stop();
  }
});

test("a member's colour says whether it does its work", async (context) => {
  const server = await PageServer.start(0);
  const memberOf = (name: string, status: string, appStatus: string) => ({
    name,
    group: "web",
    host: undefined,
    address: "10.0.0.1",
    status,
    tags: {},
    app: { image: "web", status: appStatus, rate: 0, failed: 0 },
    seenBy: { unknown: "unknown" },
  });
  const members = [
    memberOf("healthy", "alive", "up"),
    memberOf("degraded", "exited", "up"),
    memberOf("unhealthy", "alive", "exited"),
    memberOf("unknown", "alive", "up"),
  ];
  const status = { groups: [], members, waiting: [], faults: [] };
  server.publish({ ...pageState("colours", "serf-", status, false), events: [] });
  try {
    const page = await open(context, server.url);
    for (const [index, { name }] of members.entries())
      expect(await page.getByRole("button").nth(index).getAttribute("data-state")).toBe(name);
  } finally {
    server.stop();
  }
});

test("a stop leaves nothing", async () => {
  await project.succeed("stop", "--yes", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
});
