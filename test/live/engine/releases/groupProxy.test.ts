import { once } from "node:events";
import { connect } from "node:net";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from "vitest";
import { drain } from "../../../../lib/apps/release/drain.ts";
import { checkProxyImage, proxyCapability, routeTo } from "../../../../lib/apps/groupProxy.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { pause, run } from "../../../../lib/system/run.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { docker } from "../../../support/docker.ts";
import { buildProgram, busyboxImage } from "../../support/baseImages.ts";
import { addressesOf, fieldOf } from "../../support/inspect.ts";
import { serve } from "../../long/apps/scripted.ts";

// The proxy's image between real containers, without a stack. This process is the client, so the engine must be local.

const name = "serf-e2e-group-proxy";
const port = 8000;
const labels = labelsOf("serf", "e2e-group-proxy");

async function removeContainers(): Promise<void> {
  const found = (await docker(["ps", "-aq", `--filter=label=${name}`])).split("\n").filter(Boolean);
  if (found.length > 0) await docker(["rm", "--force", "--volumes", ...found], 60_000);
}

async function start(...args: readonly string[]): Promise<string> {
  const options = ["--detach", "--restart=always", `--label=${name}`, `--network=${name}`];
  return (await docker(["run", ...options, ...args], 60_000)).trim();
}

async function startInstance(version: string, script = serve(port)): Promise<string> {
  const options = ["--network-alias=instances.db", `--env=VERSION=${version}`];
  return await start(...options, await busyboxImage(), "sh", "-c", script);
}

/** Starts a proxy as components/apps/groupProxies.ts declares it, and waits until it forwards to these instances. */
async function startProxy(instances: readonly string[]) {
  const proxy = await start(
    ...["--network-alias=db", "--network-alias=proxies.db", "--sysctl=net.ipv4.ip_forward=1"],
    ...["--read-only", "--cap-drop=ALL", `--cap-add=${proxyCapability}`],
    ...["--memory=64m", "--memory-swap=64m", name, "serve", "db"],
  );
  const route = instances.map((container) => ({ container, check: { port }, isStandby: false }));
  await routeTo(clientEngine(), proxy, "db", route);
  const [address] = await addressesOf(proxy);
  await expect
    .poll(() => answers(address!, 30), { timeout: 10_000 })
    .toHaveLength(instances.length);
  return { proxy, address: address! };
}

/** The response to one request on a new connection, or the error's code. */
async function get(host: string, at = port): Promise<string> {
  const socket = connect(at, host).setTimeout(10_000, () => socket.destroy(new Error("timeout")));
  socket.write("GET / HTTP/1.0\r\n\r\n");
  try {
    return (await socket.toArray()).join("").trim().split("\n").at(-1)!;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? String(error);
  }
}

/** The distinct responses to requests at this interval in milliseconds. */
async function answers(host: string, count: number, interval = 5): Promise<string[]> {
  const requests = Array.from({ length: count }, (_, index) =>
    pause(index * interval).then(() => get(host)),
  );
  return [...new Set(await Promise.all(requests))].sort();
}

async function openConnection(host: string) {
  const socket = connect(port, host).on("error", () => undefined);
  onTestFinished(() => void socket.destroy());
  await once(socket, "connect");
  return socket.resume();
}

beforeAll(async () => {
  await buildProgram("proxy", name);
  await removeContainers();
  await docker(["network", "rm", name]).catch(() => undefined);
  await docker(["network", "create", name]);
});
afterEach(removeContainers);
afterAll(async () => {
  await docker(["network", "rm", name]);
  await docker(["image", "rm", "--no-prune", name]);
});

test("no connection fails while one of two instances starts again, with only a port as their check", async () => {
  // The server of `b` stops, as in a crash, and its container keeps its address.
  const [a, b] = [await startInstance("a"), await startInstance("b")];
  const { address } = await startProxy([a, b]);
  await docker(["exec", b, "sh", "-c", "kill $(pidof httpd)"]);
  expect(await answers(address, 100, 20)).toEqual(["a"]);
  expect(await get(address, port + 1)).toBe("ECONNREFUSED");
  await docker(["exec", b, "sh", "-c", `httpd -p ${port} -h /www`]);
  await expect.poll(() => answers(address, 30), { timeout: 10_000 }).toEqual(["a", "b"]);
  for (const instance of [a, b])
    await docker(["exec", instance, "sh", "-c", "kill $(pidof httpd)"]);
  expect(await answers(address, 10)).toEqual(["ECONNREFUSED"]);
});

test("a restart of the proxy resets both ends of idle connections, and keeps the route", async () => {
  const instance = await startInstance("a");
  await startInstance("not routed");
  const { proxy, address } = await startProxy([instance]);
  const sockets = await Promise.all([1, 2, 3].map(() => openConnection(address)));
  const established = async () =>
    (await docker(["exec", instance, "netstat", "-tn"])).split("ESTABLISHED").length - 1;
  await expect.poll(established).toBe(sockets.length);
  await docker(["restart", proxy], 30_000);
  expect(sockets.map(({ errored }) => errored?.message)).toEqual(
    sockets.map(() => "read ECONNRESET"),
  );
  expect(await established()).toBe(0);
  const [restarted] = await addressesOf(proxy);
  await expect.poll(() => answers(restarted!, 30), { timeout: 10_000 }).toEqual(["a"]);
});

test("100 drains after 20,000 short connections see the long one, and the proxy survives them", async () => {
  const instance = await startInstance("a", `nc -ll -p 9 -e true & ${serve(port)}`);
  const { proxy, address } = await startProxy([instance]);
  const knock = async () => {
    for (let count = 0; count < 5000; count++) await once(connect(9, address).resume(), "close");
  };
  await Promise.all([knock(), knock(), knock(), knock()]);
  const long = await openConnection(address);
  const [drained] = await addressesOf(instance);
  const senders = {
    balancers: [],
    proxies: [{ container: proxy, engine: clientEngine() }],
    switchedAt: 0,
  };
  const drains = Array.from({ length: 100 }, () => drain(drained!, 2, senders));
  expect(new Set(await Promise.all(drains))).toEqual(new Set(["1 open connection"]));
  expect(await fieldOf(proxy, "RestartCount")).toBe("0");
  long.destroy();
  expect(await drain(drained!, 10, senders)).toBeUndefined();
});

test("a drain waits for a proxy that does not answer, but not for one that has stopped", async () => {
  const { proxy } = await startProxy([await startInstance("a")]);
  const senders = {
    balancers: [],
    proxies: [{ container: proxy, engine: clientEngine() }],
    switchedAt: 0,
  };
  await docker(["pause", proxy]);
  const began = Date.now();
  expect(await drain("192.0.2.1", 1, senders)).toMatch(/unknown number .*paused/);
  expect(Date.now() - began).toBeGreaterThanOrEqual(1000);
  await docker(["unpause", proxy]);
  await docker(["stop", proxy], 30_000);
  expect(await drain("192.0.2.1", 60, senders)).toBeUndefined();
});

test("a route may have 200 instances", async () => {
  // One container has all the names, since 200 containers would overflow the host's neighbour table.
  const names = Array.from({ length: 200 }, (_, index) => String(index).padStart(12, "0"));
  const aliases = names.map((alias) => `--network-alias=${alias}`);
  const many = await start(
    ...aliases,
    "--env=VERSION=a",
    await busyboxImage(),
    "sh",
    "-c",
    serve(port),
  );
  const { proxy, address } = await startProxy([many]);
  const route = names.map((container) => ({ container, check: undefined, isStandby: false }));
  await routeTo(clientEngine(), proxy, "db", route);
  const log = await run("sh", ["-c", 'docker logs --tail=1 "$0" 2>&1', proxy]);
  expect(log.split((await addressesOf(many))[0]!)).toHaveLength(201);
  expect(await answers(address, 100)).toEqual(["a"]);
});

test("the check of the image fails if the kernel refuses the rules", async () => {
  await checkProxyImage(clientEngine(), { image: name, labels });
  // Without root, the process does not get its capability.
  const image = `${name}-refused`;
  await run("docker", ["build", `--tag=${image}`, "-"], {
    input: `FROM ${name}\nUSER 1000`,
    timeout: 60_000,
  });
  onTestFinished(async () => {
    await docker(["image", "rm", image]);
  });
  await expect(checkProxyImage(clientEngine(), { image, labels })).rejects.toThrow(
    /nftables.*not permitted.*modprobe/,
  );
});
