import { text } from "node:stream/consumers";
import { beforeAll, expect, test } from "vitest";
import { probeApp } from "../../../../lib/apps/instances.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import type { BalancedInstance } from "../../../../lib/settings/apps/balancedApps.ts";
import { connectFrom } from "../../../../lib/docker/tunnel.ts";
import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { ask } from "../../support/ask.ts";
import { Load } from "../../support/load.ts";
import { balancerWith, Bed } from "./bed.ts";

// Instances that the cluster runs, which are listed in HAProxy's configuration.

const port = 18_486;
const name = "serf-e2e-instances";
const bed = new Bed(name, "172.31.247");
const settings = balancerWith({ port });

/** Starts a web server that responds with its name. `host` is the last byte of its address. */
async function startSite(site: string, host: number): Promise<BalancedInstance> {
  const script = `mkdir /tmp/www && cd /tmp/www && echo ${site} | tee index.html up && exec httpd -f -p 8080`;
  await bed.startApp(site, site, host, script);
  return await bed.instance(site, host);
}

/** Gives a site a new address, as a restart can, and gives its previous address to another app. */
async function move(site: string, from: number, to: number, successor: string): Promise<void> {
  const container = `${name}-${site}`;
  await docker(["network", "disconnect", "--force", name, container]);
  await startSite(successor, from);
  await docker(["network", "connect", "--ip", bed.address(to), name, container]);
}

const serve = (...instances: BalancedInstance[]) =>
  bed.configure(settings, [{ group: "web", port: 8080, check: "/up", instances }]);

/** The health check that `up` runs before HAProxy does, with the same request. */
const asked = (host: number) =>
  probeApp(clientEngine(), bed.address(host), { port: 8080, path: "/up" }, bed.balancer);

beforeAll(async () => {
  await bed.build();
  await bed.startBalancer(settings, []);
}, 600_000);

test("one release sends all requests to other instances, and none fails", async () => {
  const [one, two, three] = [
    await startSite("old", 101),
    await startSite("new-1", 102),
    await startSite("new-2", 103),
  ];
  await serve(one);
  await expect.poll(async () => (await ask(port)).text, { timeout: 10_000 }).toBe("old");
  const load = new Load(`http://127.0.0.1:${port}/`);
  await load.reach(200);
  await serve(two, three);
  // Requests count by when they were sent: one that is in flight may be answered arbitrarily late.
  const switched = performance.now();
  await load.reach(load.requests + 300);
  expect((await load.end()).failures).toEqual({});
  expect([...load.answers.keys()].sort()).toEqual(["new-1", "new-2", "old"]);
  expect(load.times.get("old")!.lastSent).toBeLessThan(switched);
});

test("no request waits long for an instance that hangs", async () => {
  await serve(await startSite("one", 107), await startSite("two", 108));
  const load = new Load(`http://127.0.0.1:${port}/`);
  await load.reach(200);
  await docker(["pause", `${name}-one`]);
  try {
    const first = async () => (await bed.servers())[0];
    const down = { member: "one", status: "down" };
    await expect.poll(first, { timeout: 15_000 }).toMatchObject(down);
    await load.reach(load.requests + 200);
  } finally {
    await docker(["unpause", `${name}-one`]);
  }
  // Each request has 10 s. A response in progress when the instance hangs cannot be retried on another instance.
  const { aborted = 0, ...others } = (await load.end()).failures;
  expect(others).toEqual({});
  expect(aborted).toBeLessThanOrEqual(10);
});

/** How many connections the kernel accepts for busybox's httpd. */
const httpdQueueLength = 10;

/** Debian 12's HAProxy predates https://github.com/haproxy/haproxy/commit/51611a5b7, which was to be backported. */
const retriesAbortedRequests = async () =>
  (await docker(["exec", bed.balancer, "haproxy", "-v"])).includes("version 2.6.12-");

// A paused server's queue fills up, so some requests wait for a response and later ones for a connection.
test.each([
  ["kill", 115],
  ["pause", 117],
])("after `docker %s`, another instance gets the new requests", async (action, host) => {
  const [lost, spare] = [`${action}-lost`, `${action}-spare`];
  const instances = [await startSite(lost, host), await startSite(spare, host + 1)];
  // With the default, an instance that does not respond gets hardly any requests.
  const haproxy = "balance roundrobin";
  await bed.configure(settings, [{ group: "web", port: 8080, check: "/up", haproxy, instances }]);
  const answer = () => ask(port).then(({ text }) => text, String);
  await expect.poll(answer, { timeout: 10_000 }).toBe(lost);
  await docker([action, `${name}-${lost}`]);
  const answers: Promise<string>[] = [];
  while (answers.length < 200) {
    answers.push(answer());
    await pause(25);
  }
  const failures = (await Promise.all(answers)).filter((text) => text !== spare);
  expect(failures.filter((text) => text !== "Error: socket hang up")).toEqual([]);
  const areAcceptedOnesCut = action === "pause" && !(await retriesAbortedRequests());
  expect(failures.length).toBeLessThanOrEqual(areAcceptedOnesCut ? httpdQueueLength : 0);
});

test("an instance is found at its new address, and the new owner of the old one gets no requests", async () => {
  await serve(await startSite("site", 104));
  await move("site", 104, 105, "other");
  await expect.poll(async () => (await ask(port)).text, { timeout: 10_000 }).toBe("site");
  // HAProxy's current address counts, not the address from the last deployment.
  await docker(["kill", bed.balancer]);
  await move("site", 105, 106, "another");
  await docker(["start", bed.balancer]);
  const seen = new Set<string>();
  const answer = async () => {
    const { text } = await ask(port).catch(() => ({ text: "" }));
    seen.add(text);
    return text;
  };
  await expect.poll(answer, { timeout: 20_000, interval: 5 }).toBe("site");
  expect([...seen]).not.toContain("other");
  expect([...seen]).not.toContain("another");
});

test.each([
  [
    "only by HTTP/1.1",
    110,
    'case $line in *HTTP/1.1*) say "200 OK" ;; *) say "426 Upgrade" ;; esac',
  ],
  ["with a long page", 111, 'say "200 OK"; head -c 3000000 /dev/zero'],
  ["and keeps the connection", 112, 'say "200 OK"; sleep 60'],
])("an app may respond to its health check %s", async (_, host, answer) => {
  const serve = `#!/bin/sh\nsay() { printf "HTTP/1.1 $1\\r\\n\\r\\n"; }\nread -r line\n${answer}\n`;
  const script = `cat > /tmp/serve << 'END'\n${serve}END\nchmod +x /tmp/serve; exec nc -ll -p 8080 -e /tmp/serve`;
  await bed.startApp(`check-${host}`, `check-${host}`, host, script);
  await expect.poll(() => asked(host), { timeout: 20_000 }).toBeUndefined();
});

test("a health check returns on the response, without waiting for its 5 s timeout", async () => {
  await startSite("quick", 113);
  await expect.poll(() => asked(113), { timeout: 20_000 }).toBeUndefined();
  const times: number[] = [];
  for (const host of [112, 113, 112, 113]) {
    const began = Date.now();
    await asked(host);
    times.push(Date.now() - began);
  }
  expect(times.toSorted((a, b) => a - b)[2]).toBeLessThan(2500);
});

test.each([{ port: 9 }, { port: 9, path: "/" }])(
  "a refused connection is reported: %j",
  async (check) => {
    expect(await probeApp(clientEngine(), bed.address(113), check, bed.balancer)).toBe(
      "does not answer: connection refused",
    );
  },
);

test("a connection through a container ends when the server closes it, and leaves no process", async () => {
  await bed.startApp("greeter", "greeter", 114, "exec nc -ll -p 8080 -e echo hello");
  const greeting = async () =>
    await text(await connectFrom(clientEngine(), bed.balancer, bed.address(114), 8080));
  await expect.poll(greeting, { timeout: 20_000 }).toBe("hello\n");
  const processes = () => docker(["exec", bed.balancer, "ps", "-o", "stat,args"]);
  await expect.poll(processes, { timeout: 10_000 }).not.toMatch(/tunnel|\bdd\b|^Z/m);
});
