import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startBrowser } from "../../../cli/development/browser.ts";
import { PageServer, pageState } from "../../../cli/support/status/pageServer.ts";
import { docker } from "../../support/docker.ts";
import { refuseSkipInCi } from "../support/describeUnless.ts";
import { remainsOf } from "../support/inspect.ts";
import type { Project } from "../support/project.ts";
import { projectWith } from "../support/stack.ts";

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
    groups: { web: { count: 2, app: site } },
    balancer: { port: 18_152 },
  },
});
let browser: Browser | string;
let served: ReturnType<Project["start"]>;
let url = "";

beforeAll(async () => {
  browser = await startBrowser();
  served = project.start("status", "--stack", stack, "--serve");
  url = await new Promise((resolve, reject) => {
    let message = "";
    served.child.stdout!.on("data", (text: string) => {
      const [found] = /http:\S+/.exec((message += text)) ?? [];
      if (found !== undefined) resolve(found);
    });
    void served.ended.then(({ output }) => reject(new Error(output)));
  });
});

afterAll(async () => {
  if (typeof browser !== "string") await browser.close();
  served.child.kill();
  await project.succeed("stop", "--yes", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
});

/** Skips a test where there is no browser. */
async function open(
  { skip }: { readonly skip: (note: string) => never },
  address: string,
  options: Parameters<Browser["newPage"]>[0] = {},
): Promise<Page> {
  if (typeof browser === "string") {
    refuseSkipInCi(browser);
    return skip(browser);
  }
  const page = await browser.newPage(options);
  page.setDefaultTimeout(20_000);
  await page.goto(address);
  return page;
}

test("the server sends the state of the cluster, without a secret", async () => {
  const stop = new AbortController();
  const response = await fetch(new URL("state", url), { signal: stop.signal });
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

test("the page shows a killed member within two seconds, and how to repair it", async (context) => {
  const page = await open(context, url);
  const member = page.getByRole("button", { name: "web-2" });
  const isHealthy = async () => {
    await page.getByRole("heading", { name: `Stack ${stack} is healthy.` }).waitFor();
    await member.filter({ hasText: "requests/s" }).waitFor();
  };
  await isHealthy();
  let waited = Infinity;
  // The first time, the engine may not be streaming events yet.
  for (let tries = 3; tries > 0 && waited > 2000; tries--) {
    await docker(["kill", `serf-${stack}-web-2`]);
    const begin = Date.now();
    await member.filter({ hasText: "exited" }).waitFor();
    waited = Date.now() - begin;
    await page.getByText("container-die web-2").first().waitFor();
    await page.getByText("The next npm start repairs:").waitFor();
    await page.getByText("member-failed web-2").first().waitFor();
    await project.succeed("start", "--stack", stack);
    await isHealthy();
  }
  expect(waited).toBeLessThan(2000);
});

test("a hundred members fit, are navigable by keyboard, and their data is never rendered as markup", async (context) => {
  const server = await PageServer.start(0);
  const members = Array.from({ length: 100 }, (_, index) => ({
    name: index === 1 ? "<img src=x>" : `serf-web-${index}`,
    group: "web",
    host: index < 50 ? "east" : "west",
    address: "10.0.0.1",
    status: "alive",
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
