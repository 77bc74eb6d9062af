import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { beforeAll, expect, test } from "vitest";
import { queryBalancer } from "../../../../lib/apps/balancer/control.ts";
import { drain } from "../../../../lib/apps/release/drain.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { connectFrom, requestThroughTunnel } from "../../../../lib/docker/tunnel.ts";
import type { BalancedInstance } from "../../../../lib/settings/apps/balancedApps.ts";
import { docker } from "../../../support/docker.ts";
import { randomNumbers } from "../../../support/random.ts";
import { ask } from "../../support/ask.ts";
import { Load } from "../../support/load.ts";
import { balancerWith, Bed } from "./bed.ts";

// A release that changes only the instances does not reload HAProxy.

const port = 18_489;
const name = "serf-e2e-switching";
const bed = new Bed(name, "172.31.225");
const settings = balancerWith({ port });
const sites: BalancedInstance[] = [];
let chat: BalancedInstance;

/** The example handshake of RFC 6455. */
const [key, accept] = ["dGhlIHNhbXBsZSBub25jZQ==", "s3pPLMBiTxaQ9kYGzzhZRbK+xOo="];

/** Starts a server that has a process for each connection, responds with its name, and echoes on a WebSocket. */
async function startSite(site: string, host: number, alias = site): Promise<BalancedInstance> {
  const serve = String.raw`#!/bin/sh
while read -r method path _; do
  while read -r line && test "$line" != "$(printf '\r')"; do :; done
  test "$path" = /chat && printf 'HTTP/1.1 101 OK\r\nconnection: upgrade\r\nupgrade: websocket\r\nsec-websocket-accept: ${accept}\r\n\r\n' && exec cat
  test "$path" = /slow && sleep 3
  printf 'HTTP/1.1 200 OK\r\nx-process: %s\r\ncontent-length: ${site.length}\r\n\r\n${site}' $$
done`;
  const script = `cat > /tmp/serve << 'END'\n${serve}\nEND\nchmod +x /tmp/serve; exec nc -ll -p 8080 -e /tmp/serve`;
  await bed.startApp(alias, site, host, script);
  return await bed.instance(site, host);
}

const serve = (instances: BalancedInstance[], haproxy?: string) =>
  bed.configure(settings, [
    { group: "web", port: 8080, instances, haproxy },
    { group: "chat", port: 8080, path: "/chat", instances: [chat] },
  ]);

const processes = () => docker(["exec", bed.balancer, "pidof", "haproxy"]);

async function send(socket: Socket, text: string): Promise<string> {
  socket.write(text);
  return String(await once(socket, "data", { signal: AbortSignal.timeout(10_000) }));
}

async function openWebsocket(): Promise<Socket> {
  const socket = connect(port, "127.0.0.1");
  const upgrade = `connection: upgrade\r\nupgrade: websocket\r\nsec-websocket-key: ${key}`;
  const response = await send(socket, `GET /chat HTTP/1.1\r\nhost: a\r\n${upgrade}\r\n\r\n`);
  expect(response).toContain(" 101 ");
  return socket;
}

beforeAll(async () => {
  await bed.build();
  await bed.startBalancer(settings, []);
  chat = await startSite("chat", 100);
  for (const index of [1, 2, 3, 4]) sites.push(await startSite(`web-${index}`, 100 + index));
  await serve([sites[0]!]);
}, 600_000);

test("after each of ten random releases exactly its instances respond, and no connection is closed", async () => {
  const [websocket, kept] = [await openWebsocket(), connect(port, "127.0.0.1")];
  const before = await processes();
  const random = randomNumbers(1);
  const load = new Load(`http://127.0.0.1:${port}/`, 4, 10);
  for (let release = 0; release < 10; release++) {
    const first = Math.floor(random() * sites.length);
    const instances = sites.filter((_, index) => index === first || random() < 0.3);
    await serve(instances);
    const switched = performance.now();
    await load.reach(load.requests + 60);
    const responding = [...load.times].filter(([, { lastSent }]) => lastSent > switched);
    expect(responding.map(([site]) => site).sort()).toEqual(instances.map(({ id }) => id));
    expect(await send(kept, "POST / HTTP/1.1\r\nhost: a\r\n\r\n")).toContain(" 200 ");
  }
  expect((await load.end()).failures).toEqual({});
  expect(await send(websocket, "still here")).toBe("still here");
  expect(await processes()).toBe(before);
  websocket.destroy();
  kept.destroy();
}, 180_000);

test("an outgoing instance finishes its request, and is then disconnected and removed", async () => {
  await serve([sites[0]!, sites[1]!]);
  const slow = ask(port, "/slow");
  const sessions = async () => (await bed.servers()).map((server) => server.sessions);
  await expect.poll(sessions, { timeout: 2000 }).toContain(1);
  await serve([sites[2]!, sites[3]!]);
  expect(await slow).toMatchObject({
    status: 200,
    text: expect.stringMatching(/^web-[12]$/) as string,
  });
  // The release waits for this, so it must not take until HAProxy closes idle connections by itself.
  const outgoing = async () =>
    Object.keys(
      (await queryBalancer(clientEngine(), bed.balancer, { command: "connections" })).peers,
    ).filter((peer) => [101, 102].some((host) => peer === bed.address(host)));
  await expect.poll(outgoing, { timeout: 2500 }).toEqual([]);
  const members = async () => (await bed.servers()).map((server) => server.member);
  await expect.poll(members, { timeout: 5000 }).toEqual(["web-3", "web-4", "chat"]);
});

test("a drain counts the balancer's connections to an outgoing instance, until they end", async () => {
  await serve([sites[0]!]);
  const websocket = await openWebsocket();
  await bed.configure(settings, [
    { group: "web", port: 8080, instances: [sites[0]!] },
    { group: "chat", port: 8080, path: "/chat", instances: [sites[1]!] },
  ]);
  const senders = {
    balancers: [{ container: bed.balancer, engine: clientEngine() }],
    proxies: [],
    switchedAt: 0,
  };
  expect(await drain(chat.address, 1, senders)).toBe("1 open connection");
  websocket.destroy();
  expect(await drain(chat.address, 20, senders)).toBeUndefined();
});

test("HAProxy reuses its connections to the instance of a release", async () => {
  await serve([sites[0]!]);
  const client = connect(port, "127.0.0.1");
  const connections = new Set<string>();
  for (let request = 0; request < 20; request++) {
    const response = await send(client, "GET / HTTP/1.1\r\nhost: a\r\n\r\n");
    connections.add(/^x-process: (\d+)/m.exec(response)![1]!);
  }
  client.destroy();
  expect(connections.size).toBeLessThan(5);
});

test("a release of 200 instances switches them all", async () => {
  const many = (site: BalancedInstance) =>
    Array.from({ length: 200 }, (_, index) => ({ ...site, id: `${site.id}-${index}` }));
  await serve(many(sites[0]!));
  const before = await processes();
  await serve(many(sites[1]!));
  const serving = (await bed.servers()).filter(
    ({ backend, status }) => backend === "web" && status !== "drain",
  );
  expect(serving.map(({ address }) => address)).toEqual(Array(200).fill(bed.address(102)));
  expect(await processes()).toBe(before);
  await serve([sites[0]!]);
});

test("an instance is down until its container runs, even if the ID begins with twelve digits", async () => {
  const host = "123456789012";
  await serve([{ id: "digits", host, address: "" }]);
  const server = async () => (await bed.servers()).find(({ member }) => member === "digits");
  const down = { status: "down", check: "its container does not run", address: "" };
  await expect.poll(server, { timeout: 10_000 }).toMatchObject(down);
  await startSite("digits", 105, host);
  await expect.poll(async () => (await ask(port)).text, { timeout: 10_000 }).toBe("digits");
});

test("custom server options apply to the instances of a later release", async () => {
  const lines = "default-server weight 7\nglobal\nstats socket ipv4@127.0.0.1:8405";
  await serve([sites[0]!], lines);
  const before = await processes();
  await serve([sites[1]!], lines);
  expect(await processes()).toContain(before.split(" ")[0]);
  const connection = await connectFrom(clientEngine(), bed.balancer, "127.0.0.1", 8405);
  const command = `get weight web/web-2:${sites[1]!.host}:8080\n`;
  expect(String(await requestThroughTunnel(connection, command, 5000))).toContain("7 (initial 7)");
});

test("a custom agent-check decides about the instances of a later release too", async () => {
  const agent = "(exec nc -ll -p 9000 -e cat /tmp/verdict) > /dev/null 2>&1 &";
  const say = (verdict: string) =>
    docker(["exec", `${name}-web-2`, "sh", "-c", `echo ${verdict} > /tmp/verdict`]);
  await say("up ready");
  await docker(["exec", `${name}-web-2`, "sh", "-c", agent]);
  const lines = "default-server agent-check agent-port 9000 agent-inter 200ms";
  await serve([sites[0]!], lines);
  const before = await processes();
  await serve([sites[1]!], lines);
  expect(await processes()).toContain(before.split(" ")[0]);
  const status = async () => (await bed.servers()).find(({ member }) => member === "web-2")?.status;
  for (const [verdict, expected] of [
    ["down", "down"],
    ["up maint", "drain"],
    ["up ready", "up"],
  ] as const) {
    await say(verdict);
    await expect.poll(status, { timeout: 5000 }).toBe(expected);
  }
  // The agent still says "ready", which must not bring the instance back.
  await serve([sites[0]!], lines);
  await expect.poll(status, { timeout: 5000 }).toBeUndefined();
});

test("a switch can be undone after the previous servers are gone, and no request fails", async () => {
  await serve([sites[0]!]);
  const load = new Load(`http://127.0.0.1:${port}/`, 4);
  const undo = await serve([sites[1]!]);
  await expect.poll(() => bed.servers(), { timeout: 5000 }).toHaveLength(2);
  await undo();
  expect((await ask(port)).text).toBe("web-1");
  expect((await load.end()).failures).toEqual({});
});

test("HAProxy reloads if a custom line keeps it from adding a server, and no app loses a request", async () => {
  const serveBoth = (web: BalancedInstance, api: BalancedInstance) =>
    bed.configure(settings, [
      { group: "web", port: 8080, instances: [web] },
      { group: "api", port: 8080, path: "/api", instances: [api], haproxy: "balance source" },
    ]);
  await serveBoth(sites[0]!, sites[1]!);
  const load = new Load(`http://127.0.0.1:${port}/`);
  await load.reach(100);
  await serveBoth(sites[2]!, sites[3]!);
  expect([(await ask(port)).text, (await ask(port, "/api")).text]).toEqual(["web-3", "web-4"]);
  expect((await load.end()).failures).toEqual({});
});

// Last, because the balancer stays stopped.
test("a single balancer that stops waits only briefly for an open WebSocket", async () => {
  await serve([sites[0]!]);
  const websocket = await openWebsocket();
  const cut = once(websocket, "close");
  const stopped = docker(["stop", bed.balancer], 20_000);
  await expect.poll(() => ask(port).catch(() => "down"), { timeout: 10_000 }).toBe("down");
  const downSince = Date.now();
  await cut;
  expect(Date.now() - downSince).toBeLessThan(2500);
  await stopped;
});
