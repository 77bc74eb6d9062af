import { get, type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";
import { afterEach, beforeEach, expect, test } from "vitest";
import { PageServer, pageState } from "../../../../cli/status/pageServer.ts";

let page: PageServer;

beforeEach(async () => {
  page = await PageServer.start(0);
});

afterEach(() => page.stop());

/** Unlike `fetch`, this sends any header. */
async function ask(path: string, headers: Record<string, string> = {}, method = "GET") {
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
  request(new URL(path, page.url), { headers, method }, resolve).once("error", reject).end();
  const response = await promise;
  return { status: response.statusCode, headers: response.headers, body: await text(response) };
}

test("the page and its files are served locally, and may not load external resources", async () => {
  const { status, headers, body } = await ask("/");
  expect(status).toBe(200);
  expect(headers["content-security-policy"]).toMatch(/^default-src 'none'; script-src 'self';/);
  expect(headers["access-control-allow-origin"]).toBeUndefined();
  const files = [...body.matchAll(/(?:src|href)="([^"]*)"/g)].map(([, file]) => file!);
  expect(files).toEqual(["data:,", "page.css", "page.mjs"]);
  for (const file of files.slice(1)) expect((await ask(file)).status).toBe(200);
  expect((await ask("/../package.json")).status).toBe(404);
});

test.each(["evil.example", "localhost.evil.example:7380", "127.0.0.1.evil.example", "10.0.0.1"])(
  "a page from %s is refused, although the name resolves to this server",
  async (host) => {
    for (const path of ["/", "/state"]) {
      expect(await ask(path, { host })).toMatchObject({
        status: 403,
        body: `The host must be localhost or 127.0.0.1, but is "${host}".\n`,
      });
    }
  },
);

test("a tunnel may have another port", async () => {
  expect((await ask("/", { host: "localhost:9000" })).status).toBe(200);
});

test("other sites cannot subscribe, and the server is read-only", async () => {
  expect((await ask("/state", { "sec-fetch-site": "cross-site" })).status).toBe(403);
  expect((await ask("/state", { "sec-fetch-site": "same-site" })).status).toBe(403);
  expect((await ask("/", {}, "POST")).status).toBe(405);
});

test("a subscriber gets the latest state, then each update", async () => {
  const stateOf = (stack: string) => ({
    ...pageState(stack, "serf-", new Error(`${stack} is not up`), false),
    events: [],
  });
  page.publish(stateOf("one"));
  expect(page.isWatched).toBe(false);
  let seen = "";
  const watcher = get(new URL("/state", page.url), (response) => {
    response.on("data", (chunk: Buffer) => (seen += chunk.toString()));
  });
  watcher.on("error", () => undefined);
  await expect.poll(() => seen).toContain('"title":"one is not up"');
  expect(page.isWatched).toBe(true);
  page.publish(stateOf("two"));
  await expect.poll(() => seen).toContain('"title":"two is not up"');
  watcher.destroy();
  await expect.poll(() => page.isWatched).toBe(false);
});

test("a subscriber does not get the state that the previous one has left behind", async () => {
  const publish = (title: string) =>
    page.publish({ ...pageState("dev", "serf-", new Error(title), false), events: [] });
  const first = get(new URL("/state", page.url)).on("error", () => undefined);
  await expect.poll(() => page.isWatched).toBe(true);
  publish("old");
  first.destroy();
  await expect.poll(() => page.isWatched).toBe(false);

  page.onViewer = () => publish("new");
  let seen = "";
  get(new URL("/state", page.url), (response) => {
    response.on("data", (chunk: Buffer) => (seen += chunk.toString())).on("error", () => undefined);
  });
  await expect.poll(() => seen).toContain('"title":"new"');
  expect(seen).not.toContain('"title":"old"');
});

test("the server starts even if the port is in use", async () => {
  const other = await PageServer.start(Number(new URL(page.url).port));
  expect(other.url).not.toBe(page.url);
  other.stop();
});

test("the server listens on no other address than 127.0.0.1", async () => {
  // On Linux this address is local too, and would reach a server that listens on all of them.
  const url = Object.assign(new URL(page.url), { hostname: "127.0.0.2" });
  await expect(fetch(url, { signal: AbortSignal.timeout(2000) })).rejects.toThrow();
});
