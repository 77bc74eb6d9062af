import { setTimeout as sleep } from "node:timers/promises";
import { beforeAll, describe, expect, test } from "vitest";
import { balancerStatus } from "../../../../lib/apps/balancer/control.ts";
import { awaitServers } from "../../../../lib/apps/balancer/queries.ts";
import { containerView } from "../../../../lib/cluster/membership/views.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { docker } from "../../../support/docker.ts";
import { Load } from "../../support/load.ts";
import { balancerWith, Bed } from "./bed.ts";
import { ask } from "../../support/ask.ts";
import { fieldOf } from "../../support/inspect.ts";

const port = 18_480;
const url = `http://127.0.0.1:${port}/`;
const settings = balancerWith({ port, answerTimeout: 10 });
const name = "serf-e2e-balancer";
const guests = [`${name}-web-*`, `${name}-mute-*`];
const apps = [
  { group: "web", check: "/up", guests },
  { group: "mute", check: "/up", path: "/mute", guests },
];
const bed = new Bed(name, "172.31.246");

/** The minimum number of requests in a test with traffic. Higher values are for manual runs. */
const requests = Number(process.env["SERF_TEST_REQUESTS"] ?? 300);

/** A web server that responds with its name. It is not ready until it has a page /up. */
const site = (name: string) => `
  mkdir -p /tmp/www/cgi-bin && cd /tmp/www && echo ${name} > index.html
  printf '#!/bin/sh\\necho; sleep 2; echo ${name}\\n' > cgi-bin/slow && chmod +x cgi-bin/slow
  exec httpd -f -p 8080 -h /tmp/www`;

/** A server that logs the method of each request and hangs up without responding, except to health checks. */
const mute = `
  cat > /tmp/serve << 'END'
#!/bin/sh
read -r method path _
while read -r line && [ \${#line} -gt 1 ]; do :; done
case $path in
  /up) printf 'HTTP/1.0 200 OK\\r\\n\\r\\n' ;;
  *) echo "$method" >> /tmp/seen ;;
esac
END
  chmod +x /tmp/serve; : > /tmp/seen
  exec nc -ll -p 8080 -e /tmp/serve`;

/** Starts the app of a member of `web`, and lets its check pass. */
async function startSite(member: number, instance: number): Promise<string> {
  const name = `site-${instance}`;
  const container = await bed.startApp(`web-${member}`, name, 100 + instance, site(name));
  await docker(["exec", container, "touch", "/tmp/www/up"]);
  return container;
}

/** The status of a request; 0 if there is no response. */
const status = () =>
  ask(port).then(
    ({ status }) => status,
    () => 0,
  );

const awaitSites = (...instances: number[]) =>
  bed.awaitServers(
    "web",
    instances.map((instance) => 100 + instance),
  );

/**
 * Sends requests while `work` runs and until enough were sent, and expects no failures.
 *
 * @param lost how many responses may be truncated. Default: none.
 */
async function underTraffic(work: () => Promise<void>, lost = 0): Promise<Load> {
  const load = new Load(url);
  try {
    await work();
    await load.reach(requests);
  } finally {
    const { failures } = await load.end();
    const { aborted = 0, ...others } = failures;
    expect(others).toEqual({});
    expect(aborted).toBeLessThanOrEqual(lost);
  }
  return load;
}

beforeAll(async () => {
  await bed.build();
  await bed.startBalancer(settings, apps);
  for (const index of [1, 2]) {
    await startSite(index, index);
    await bed.startMember("web", index, 10 + index);
  }
  await awaitSites(1, 2);
  // A busy machine compiles for minutes.
}, 600_000);

test("an instance gets requests as soon as its health check passes, and not before", async () => {
  await bed.startMember("web", 3, 13);
  const container = await bed.startApp("web-3", "site-3", 103, site("site-3"));
  const waiting = bed.awaitServers("web", [103], 2);
  await expect(waiting).rejects.toThrow(
    `${bed.address(103)} of web is down: answered 404 Not Found`,
  );
  // Few connections, so that the load itself does not delay the health check.
  const load = new Load(url, 3);
  try {
    await load.reach(100);
    expect([...load.answers.keys()].sort()).toEqual(["site-1", "site-2"]);
    await docker(["exec", container, "touch", "/tmp/www/up"]);
    const ready = Date.now();
    await expect.poll(() => load.answers.get("site-3"), { interval: 10 }).toBeGreaterThan(0);
    // It takes a quarter of a second; the rest is for a busy machine.
    expect(Date.now() - ready).toBeLessThan(1000);
  } finally {
    await load.end();
  }
});

describe("no request fails", () => {
  test("when a member leaves, and its app is stopped", async () => {
    await underTraffic(async () => {
      await docker(["stop", bed.agentOf("web", 3)], 20_000);
      const find = async () => (await bed.servers()).map(({ address }) => address);
      await expect.poll(find, { timeout: 10_000 }).not.toContain(bed.address(103));
      await docker(["rm", "--force", "serf-e2e-balancer-site-3"]);
    });
  });

  test("when an agent is killed and its app keeps running", async () => {
    const { answers } = await underTraffic(async () => {
      await docker(["kill", bed.agentOf("web", 2)]);
      await expect
        .poll(() => bed.statusOf(bed.agentOf("web", 2)), { timeout: 30_000 })
        .toBe("failed");
      await docker(["start", bed.agentOf("web", 2)]);
    });
    expect([...answers.keys()].sort()).toEqual(["site-1", "site-2"]);
  });

  test("when an instance is replaced by another with the same name", async () => {
    const { answers } = await underTraffic(async () => {
      await startSite(2, 4);
      await awaitSites(4);
      const [drained] = await bed.drain(bed.address(102));
      expect(drained).toMatchObject({ address: bed.address(102), status: "drain", sessions: 0 });
      await docker(["rm", "--force", "serf-e2e-balancer-site-2"]);
    });
    expect(answers.get("site-4")).toBeGreaterThan(0);
  });

  test("when an instance is killed, except for responses in progress", async () => {
    const connections = 10;
    await underTraffic(async () => {
      await docker(["kill", "serf-e2e-balancer-site-4"]);
      const isKilled = ({ address }: { readonly address: string }) => address === bed.address(104);
      const status = async () => (await bed.servers()).find(isKilled)?.status;
      // Three checks fail before that.
      await expect.poll(status, { timeout: 10_000 }).toBe("down");
      await docker(["start", "serf-e2e-balancer-site-4"]);
      await awaitSites(4);
    }, connections);
  });
});

test("a drain waits for an instance's in-flight requests, and sends it no new ones", async () => {
  const slow = ask(port, "/cgi-bin/slow");
  await expect
    .poll(async () => (await bed.servers()).find(({ sessions }) => sessions > 0))
    .toBeDefined();
  const { address } = (await bed.servers()).find(({ sessions }) => sessions > 0)!;
  const start = Date.now();
  await bed.drain(address);
  expect(Date.now() - start).toBeGreaterThan(200);
  const { text } = await slow;
  const { answers } = await underTraffic(() => Promise.resolve());
  expect(answers.size).toBe(1);
  expect([...answers.keys()]).not.toContain(text);
});

test("a request that may have arrived is retried only if that is safe", async () => {
  const servers = [1, 2].map((index) =>
    bed.startApp(`mute-${index}`, `silent-${index}`, 110 + index, mute),
  );
  const containers = await Promise.all(servers);
  for (const index of [1, 2]) await bed.startMember("mute", index, 20 + index);
  await bed.awaitServers("mute", [111, 112]);
  const arrivals = async (method: string) => {
    for (const container of containers)
      await docker(["exec", container, "sh", "-c", ": > /tmp/seen"]);
    expect((await ask(port, "/mute", method)).status).toBe(502);
    const seen = containers.map((container) => docker(["exec", container, "cat", "/tmp/seen"]));
    return (await Promise.all(seen)).join("").split("\n").filter(Boolean);
  };
  expect(await arrivals("GET")).toEqual(["GET", "GET", "GET", "GET"]);
  expect(await arrivals("POST")).toEqual(["POST"]);
  expect(await arrivals("DELETE")).toEqual(["DELETE"]);
});

test("a restarted balancer has the named hosts before it discovers a member", async () => {
  const hosts = [1, 2].map((index) => `web-${index}:8080`);
  await bed.configure(settings, [{ group: "web", check: "/up", hosts }]);
  const agents = ["web", "mute"].flatMap((group) =>
    [1, 2].map((index) => bed.agentOf(group, index)),
  );
  await docker(["pause", ...agents]);
  try {
    await docker(["kill", bed.balancer]);
    await docker(["start", bed.balancer]);
    await expect.poll(status, { timeout: 5000 }).toBe(200);
    expect(await bed.statusOf(bed.agentOf("web", 1))).not.toBe("alive");
  } finally {
    await docker(["unpause", ...agents]);
    await bed.configure(settings, apps);
  }
});

test("what a member advertises cannot point outside the cluster's network", async () => {
  const addresses = async () => (await bed.servers()).map(({ address }) => address).sort();
  const own = [101, 104, 111, 112].map((host) => bed.address(host));
  await expect.poll(addresses, { timeout: 20_000 }).toEqual(own);
  const output = [
    "::1%x; @1 set maxconn frontend http_in 1; @1 show info:80",
    "fe80::1%eth0:80",
    "127.0.0.1:8405",
    "192.0.2.1:80",
  ];
  for (const [index, app] of output.entries()) {
    await bed.startGuest(`${name}-web-x${index}`, 30 + index, { role: "web", app });
  }
  await bed.startGuest(`${name}-stranger`, 39, { role: "web", app: ":8080" });
  await expect.poll(() => bed.statusOf(`${name}-stranger`), { timeout: 20_000 }).toBe("alive");
  // Each comparison takes half a second.
  await new Promise((resolve) => setTimeout(resolve, 2000));
  expect(await addresses()).toEqual(own);
  await docker(["restart", bed.balancer], 30_000);
  await expect.poll(status, { timeout: 20_000 }).toBe(200);
});

test("a deployment reaches a balancer through a Serf query, as on a Swarm", async () => {
  const view = containerView({ name: bed.agentOf("web", 1), engine: clientEngine() });
  const failures = async (hosts: readonly number[], timeout: number) => {
    const addresses = hosts.map((host) => bed.address(host));
    const request = { backend: "web", addresses, timeout };
    return [...(await awaitServers(clientEngine(), view, request))];
  };
  await expect.poll(() => bed.statusOf(view.name), { timeout: 20_000 }).toBe("alive");
  // More addresses than fit into one query.
  expect(await failures(Array<number>(60).fill(101), 20)).toEqual([]);
  expect(await failures([101, 199], 0)).toEqual([
    [bed.balancer, `web has no server at ${bed.address(199)}`],
  ]);
});

test("a deployment reaches a balancer that has missed its first query", async () => {
  const view = containerView({ name: bed.agentOf("web", 1), engine: clientEngine() });
  const request = { backend: "web", addresses: [bed.address(101)], timeout: 30 };
  // It counts as alive for some seconds.
  await docker(["kill", bed.balancer]);
  const failures = awaitServers(clientEngine(), view, request);
  // Until the members have stopped gossiping the query.
  const whileDown = await Promise.race([failures, sleep(3000, "waiting")]);
  await docker(["start", bed.balancer]);
  expect(whileDown).toBe("waiting");
  expect(await failures).toEqual(new Map());
});

test("a member cannot send commands to a balancer", async () => {
  await awaitSites(1);
  const query = ["serf", "query", "-no-ack", "balancer", `drain ${bed.address(101)}`];
  expect(await docker(["exec", bed.agentOf("web", 1), ...query], 30_000)).toContain(
    "the command does not come from a deployment of this cluster",
  );
  const [site] = (await bed.servers()).filter(({ address }) => address === bed.address(101));
  expect(site).toMatchObject({ status: "up" });
});

test("neither SIGHUP nor a second start of the program disturbs it", async () => {
  const before = await fieldOf(bed.balancer, "State.StartedAt");
  await docker(["exec", bed.balancer, "kill", "-HUP", "1"]);
  const second = docker(["exec", bed.balancer, "balancer", "servers"]);
  await expect(second).rejects.toThrow("balancerctl");
  await awaitSites(1);
  expect(await fieldOf(bed.balancer, "State.StartedAt")).toBe(before);
});

test("it restarts when HAProxy exits, and stops in time", async () => {
  const started = () => fieldOf(bed.balancer, "State.StartedAt");
  const before = await started();
  const kill = ["sh", "-c", "kill -KILL $(pidof haproxy)"];
  // The container may exit before the command does.
  await docker(["exec", bed.balancer, ...kill]).catch(() => undefined);
  await expect.poll(started, { timeout: 20_000 }).not.toBe(before);
  await awaitSites(1);
  const start = Date.now();
  await docker(["stop", "--time", "10", bed.balancer], 20_000);
  expect(Date.now() - start).toBeLessThan(9000);
  expect(await fieldOf(bed.balancer, "State.ExitCode")).toBe("0");
  await docker(["start", bed.balancer]);
  await awaitSites(1);
});

test("in maintenance mode every request gets the maintenance response", async () => {
  await bed.configure({ ...settings, maintenance: true }, apps);
  expect(await ask(port)).toMatchObject({
    status: 503,
    text: expect.stringContaining("Under maintenance") as string,
  });
  await bed.configure(settings, apps);
  expect(await ask(port)).toMatchObject({ status: 200 });
});

test("a configuration that HAProxy rejects changes nothing, and the error is reported", async () => {
  const tls = { port: port + 1, certificate: "site", redirect: true };
  await expect(bed.configure({ ...settings, tls }, apps)).rejects.toThrow(
    /HAProxy keeps its previous configuration: .*balancer\.pem/s,
  );
  expect((await balancerStatus(clientEngine(), bed.balancer)).connections?.most).toBe(
    settings.maxConnections,
  );
  expect(await ask(port)).toMatchObject({ status: 200 });
  await bed.configure(settings, apps);
});
