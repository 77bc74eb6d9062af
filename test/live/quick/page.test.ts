import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { PageServer, type PageState, pageState } from "../../../cli/status/pageServer.ts";
import { noStatus } from "../../../cli/status/screen.ts";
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
  let text = "";
  // Heartbeats may come first.
  while (!text.includes("}\n\n")) text += Buffer.from((await reader.read()).value!).toString();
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
  await page.getByText("Container web-2 exited").first().waitFor();
  await page.getByText(`The next npm start -- --stack ${stack} repairs:`).waitFor();
  await page.getByText(`The container serf-${stack}-web-2 has exited.`).waitFor();
  await page.locator("#events").getByText("web-2 failed").first().waitFor();
  expect(await project.exit(1, "status", "--stack", stack)).toMatch(
    /repairs:\n\n.*web-2 has exited\.\n$/,
  );
  await project.succeed("start", "--stack", stack);
  await isHealthy();
});

test("the page counts a burst and the requests that no instance answers, and says when the site is down", async (context) => {
  const page = await open(context);
  const sumOf = async (name: string) =>
    Number(await page.locator("#sums li", { hasText: name }).locator("span").textContent());
  // On a reused connection, HAProxy may close it instead of answering 503.
  const request = async () => {
    const [response] = (await once(
      get("http://127.0.0.1:18152", { agent: false }),
      "response",
    )) as [IncomingMessage];
    return response.resume().statusCode;
  };
  const burst = () => Promise.all(Array.from({ length: 20 }, request));
  const notes = () => page.locator("#notes :is(p, li)").allTextContents();
  const soon = { timeout: 60_000, interval: 100 };
  await page.getByText("2 of 2 up").waitFor();
  // Just after a poll, so that HAProxy's own rate has forgotten it by the next one.
  await page.getByText("Updated 1 s ago").waitFor();
  await page.getByText("Updated 0 s ago").waitFor();
  await burst();
  await expect.poll(() => sumOf("requests/s"), soon).toBeGreaterThan(1);

  const instances = (
    await docker(["ps", `--filter=name=serf-${stack}-web-.-app`, "--format={{.Names}}"])
  )
    .trim()
    .split("\n")
    .sort();
  await docker(["pause", instances[0]!]);
  await page.getByText("1 of 2 up").waitFor();
  await expect
    .poll(notes, soon)
    .toEqual([expect.stringContaining("repairs:"), `The container ${instances[0]!} is paused.`]);
  await docker(["unpause", instances[0]!]);

  await docker(["kill", ...instances]);
  await page.getByText("0 of 2 up").waitFor();
  const failed = await sumOf("failed requests");
  expect(new Set(await burst())).toEqual(new Set([503]));
  await expect.poll(() => sumOf("failed requests"), soon).toBe(failed + 20);
  await expect.poll(notes, soon).toEqual([expect.stringMatching(/^web is down: no instance runs/)]);

  await docker(["kill", `serf-${stack}-balancer-1`]);
  await page.locator("#events").getByText("balancer-1 failed").waitFor();
  await expect
    .poll(notes, soon)
    .toEqual([
      expect.stringMatching(/^The site is down: the balancer does not run/),
      expect.stringMatching(/^web is down/),
    ]);
  expect(await page.locator("#sums").textContent()).not.toContain("requests");
});

/** Serves a healthy group of this many members. */
async function serveGroup(count: number, more: Partial<PageState> = {}, port = 0) {
  const server = await PageServer.start(port);
  onTestFinished(() => server.stop());
  const members = Array.from({ length: count }, (_, index) => ({
    name: `web-${index + 1}`,
    group: "web",
    host: undefined,
    address: "10.0.0.1",
    status: "alive",
    tags: {},
    app: undefined,
    seenBy: {},
  }));
  const state = pageState("fixed", "serf-", { ...noStatus, members }, false);
  const publish = () => server.publish({ ...state, events: [], ...more });
  publish();
  return { server, publish };
}

test("a status that is old, or whose command is gone, does not look healthy", async (context) => {
  const { server, publish } = await serveGroup(1);
  const page = await open(context, server.url);
  const look = async () => [
    await page.title(),
    await page.getByRole("button").getAttribute("data-state"),
  ];
  const [live, stale] = [
    ["Stack fixed is healthy.", "healthy"],
    ["The status is unknown.", "unknown"],
  ];
  await page.getByText(/^Updated \d s ago/).waitFor();
  expect(await look()).toEqual(live);
  await page.getByText(/^Docker or the cluster does not answer\. Updated \d\d s ago/).waitFor();
  expect(await look()).toEqual(stale);
  publish();
  await expect.poll(look, { timeout: 8000 }).toEqual(live);
  server.stop();
  await page.getByText("The command that serves this page does not answer.").waitFor();
  expect(await look()).toEqual(stale);
});

/** A tunnel to a port, whose open connections can be cut or stalled. */
async function tunnelTo(port: number) {
  const sockets: Socket[] = [];
  const tunnel = createServer((near) => {
    const far = connect(port, "127.0.0.1");
    for (const socket of [near, far]) socket.on("error", () => near.destroy());
    sockets.push(near, far);
    near.pipe(far).pipe(near);
  });
  await once(tunnel.listen(0, "127.0.0.1"), "listening");
  const cut = () => sockets.splice(0).forEach((socket) => socket.destroy());
  onTestFinished(() => {
    tunnel.close();
    cut();
  });
  const stall = () => sockets.forEach((socket) => socket.unpipe());
  return { url: `http://127.0.0.1:${(tunnel.address() as AddressInfo).port}/`, cut, stall };
}

test("the page recovers from a cut stream, a silent one and a restart, and does not blame Docker", async (context) => {
  let served = await serveGroup(1);
  const port = Number(new URL(served.server.url).port);
  const publishing = setInterval(() => served.publish(), 500);
  onTestFinished(() => clearInterval(publishing));
  const tunnel = await tunnelTo(port);
  const page = await open(context, tunnel.url);
  const isLive = () => page.getByText(/^Updated [01] s ago/).waitFor();
  // A page that reconnects at once shows this only for a moment.
  await page.evaluate(`window.said = []; const age = document.querySelector("#age");
    new MutationObserver(() => said.push(age.textContent)).observe(age, { childList: true })`);
  const restart = async () => {
    served.server.stop();
    served = await serveGroup(1, {}, port);
  };
  const interruptions: (() => unknown)[] = [tunnel.cut, tunnel.stall, restart];
  for (const interrupt of interruptions) {
    await isLive();
    await page.evaluate("said.length = 0");
    await interrupt();
    await expect
      .poll(() => page.evaluate("said.find((text) => text.includes('not answer'))"), {
        timeout: 30_000,
      })
      .toMatch(/^The command that serves this page/);
  }
  await isLive();
});

test("on a phone with a large font, the page fits and details open on the screen", async (context) => {
  const { server } = await serveGroup(12, {
    notes: [{ text: "Run `npm start -- --stack a-stack-with-a-long-name` again.", details: [] }],
    events: [
      { time: new Date().toISOString(), type: "user", names: ["serf-deploy"], fingerprint: "3fa1" },
    ],
  });
  const page = await open(context, server.url, { viewport: { width: 360, height: 640 } });
  const member = page.getByRole("button", { name: "web-2" });
  const { height } = (await member.boundingBox())!;
  const browser = await page.context().newCDPSession(page);
  await browser.send("Page.setFontSizes", { fontSizes: { standard: 24 } });
  await expect
    .poll(async () => (await member.boundingBox())!.height)
    .toBeGreaterThan(height * 1.25);
  expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(360);
  expect(await page.locator("code").textContent()).toMatch(/^npm start .*-name$/);
  const event = page.getByText(
    "Event serf-deploy was sent, with a hidden payload (fingerprint 3fa1)",
  );
  await event.waitFor();
  await browser.send("Page.setFontSizes", { fontSizes: { standard: 32 } });
  // A word that is broken has a box on each of its lines.
  const boxesOfLongestWord = `(() => {
    const text = document.querySelector("#events span").firstChild;
    const range = new Range();
    range.setStart(text, text.data.indexOf("fingerprint"));
    range.setEnd(text, range.startOffset + "fingerprint".length);
    return range.getClientRects().length;
  })()`;
  await expect.poll(async () => (await member.boundingBox())!.height).toBeGreaterThan(height * 1.6);
  expect(await page.evaluate(boxesOfLongestWord)).toBe(1);

  await member.click();
  const detail = page.getByRole("region", { name: "The chosen member" });
  // Nothing counts the requests of a member without an app.
  expect(await detail.textContent()).not.toContain("requests");
  const box = (await detail.boundingBox())!;
  expect(box.y).toBeGreaterThan(0);
  expect(Math.round(box.y + box.height)).toBeLessThanOrEqual(640);
  await page.getByRole("button", { name: "Close" }).click();
  await detail.waitFor({ state: "hidden" });
  expect(await page.locator(":focus b").textContent()).toBe("web-2");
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
