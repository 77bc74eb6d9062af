import { readFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Status } from "../../../../cli/status/types.ts";
import { balancerStatus } from "../../../../lib/apps/balancer/control.ts";
import { isOverdue } from "../../../../lib/apps/servers.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { selfSigned, startPebble } from "../../support/pebble/pebble.ts";
import { logsOf } from "../../support/agents.ts";
import { ask, askSecurely } from "../../support/ask.ts";
import { addressesOf } from "../../support/inspect.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";

// HTTPS with certificates from an ACME server: Pebble, Let's Encrypt's test server, which rejects one nonce in twenty.
// The tests run in order.

const stack = "e2e-certificates";
const [port, tlsPort] = [18_604, 18_605];
const pebble = "e2e-certificates-pebble";
const balancer = `serf-${stack}-balancer-1`;
const balancers = [balancer, `serf-${stack}-balancer-2`];
/** In seconds. A certificate is renewed when a third of its lifetime is left. */
const validity = 240;
const [site, other, away, late, own] = ["shop", "www.shop", "away", "late", "own"].map(
  (name) => `${name}.example`,
) as [string, string, string, string, string];

const app = { build: "examples/web", port: 8000, check: "/" };
const folder = temporaryFolder();
const endPebble = () => docker(["rm", "--force", pebble]);
beforeAll(endPebble);
const project = projectWith(
  {
    [stack]: {
      hostAgent: false,
      joiners: 0,
      groups: {
        web: { count: 1, app: { ...app, host: [site, other, own] } },
        away: { count: 1, app: { ...app, host: away } },
      },
      balancer: { port, count: 2 },
    },
  },
  { timeout: 600_000 },
);
afterAll(endPebble);
let authority: string;

/** Changes a setting of the balancer, or of an app. */
async function set(path: string, value: string, ...options: readonly string[]): Promise<void> {
  const command = ["config", "set", "--stack", stack, "--path", path, ...options];
  await project.succeed("pulumi", ...command, "--", value);
}

const start = () => project.succeed("start", "--stack", stack);

/** The serial number of the certificate that a host serves over HTTPS. */
async function serialOf(host: string, ca = authority): Promise<string> {
  return (await askSecurely(host, { host: "127.0.0.1", port: tlsPort }, ca)).serial;
}

const statusByHttp = async (host: string) => (await ask(port, "/", "GET", { host })).status;

/** A host's certificate as the first balancer reports it, which is much faster than `status`. */
async function certificateOf(host: string) {
  const { certificates } = await balancerStatus(clientEngine(), balancer);
  return certificates?.find((certificate) => certificate.host === host);
}

beforeAll(async () => {
  const [address = ""] = await addressesOf(`serf-${stack}-balancer-port-${port}`);
  // Simulates DNS pointing to the balancers, any of which may get the request. One host points elsewhere.
  const hosts = {
    [site]: address,
    [other]: address,
    [late]: address,
    [`www.${away}`]: address,
    [away]: "127.0.0.1",
  };
  // The port proxy's HTTP port, since the host's port is not 80 here.
  const place = { name: pebble, network: `serf-${stack}`, httpPort: 8080, folder };
  const started = await startPebble({ ...place, hosts, validity });
  authority = started.authority;
  const mine = await selfSigned(folder, own);
  await set("secrets.own", mine.certificate + mine.key, "--secret");
  await set("balancer.tls.port", String(tlsPort));
  await set("balancer.tls.certificate", "own");
  await set("balancer.tls.email", "ops@shop.example");
  await set("balancer.tls.directory", started.directory);
  await set("balancer.tls.directoryRoot", started.directoryRoot);
});

/** Waits until a host serves a certificate with a different serial number. */
async function renewed(host: string, before: string, timeout: number): Promise<string> {
  let now = before;
  const look = async () => (now = await serialOf(host).catch(() => before));
  await expect.poll(look, { timeout, interval: 1000 }).not.toBe(before);
  return now;
}

test("each host gets a certificate, and a host that the ACME server cannot reach stays on HTTP", async () => {
  await start();
  expect(await statusByHttp(away)).toBe(200);
  await renewed(site, "", 150_000);
  await renewed(other, "", 150_000);
  expect(await serialOf(own, readFileSync(join(folder, `${own}.pem`), "utf8"))).not.toBe("");
  // Until a host has its own certificate, it serves another host's.
  const statuses = () => Promise.all([site, other, own, away].map(statusByHttp));
  await expect.poll(statuses, { timeout: 60_000 }).toEqual([308, 308, 308, 200]);
});

test("the balancer trusts the public CAs that signed Let's Encrypt's own certificate", async () => {
  const count = ["grep", "-c", "BEGIN CERTIFICATE", "/etc/ssl/certs/ca-certificates.crt"];
  expect(Number(await docker(["exec", balancer, ...count]))).toBeGreaterThan(50);
});

test("`status` shows when each certificate expires, and why one is missing", async () => {
  const output = await project.exit(1, "status", "--stack", stack);
  for (const host of [site, other, own]) {
    expect(output).toMatch(new RegExp(`of ${host} is valid until \\d{4}-\\d\\d-\\d\\d`, "m"));
  }
  expect(output).toMatch(/balancer\.tls\.email[^]*away\.example is missing\. .*refused/m);
  const json = JSON.parse(
    (await project.run("status", "--json", "--stack", stack)).output,
  ) as Status;
  expect(json.certificates?.map(({ host }) => host)).toEqual([own, away, site, other]);
});

test("maintenance mode does not block the ACME challenge", async () => {
  await set("groups.web.app.host[3]", late);
  await set("balancer.maintenance", "true");
  await start();
  const look = async () => (await certificateOf(late))?.until;
  await expect.poll(look, { timeout: 150_000, interval: 1000 }).toBeDefined();
});

test("nor do custom HAProxy lines, and a host without a certificate does not redirect to HTTPS", async () => {
  const www = `www.${away}`;
  await set("balancer.maintenance", "false");
  await set(
    "balancer.haproxy",
    "http-request deny if { path_beg /.well-known }\nuse_backend none if { path_beg /.well-known }\nbackend none",
  );
  await set("groups.away.app.host", JSON.stringify([away, www]));
  await set("groups.away.app.redirect", "true");
  await start();
  await renewed(www, "", 150_000);
  const place = { host: "127.0.0.1", port: tlsPort };
  // The other balancer loads the new certificate a moment later.
  const page = async () => (await askSecurely(www, place, authority)).text;
  await expect.poll(page, { timeout: 10_000 }).toBe("Hello from away-1");
});

test("a certificate is renewed while a connection is open, despite the custom lines", async () => {
  const before = await serialOf(site);
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const sockets = new Set<unknown>();
  const place = { host: "127.0.0.1", port: tlsPort, servername: site, headers: { host: site } };
  const talk = async () =>
    await new Promise<void>((resolve, reject) => {
      request({ ...place, ca: authority, agent }, (response) => {
        sockets.add(response.socket);
        response.resume().on("end", resolve);
      })
        .on("error", reject)
        .end();
    });
  await talk();
  const talking = setInterval(() => void talk(), 1000);
  await renewed(site, before, (validity + 60) * 1000);
  await talk();
  clearInterval(talking);
  agent.destroy();
  expect(sockets.size).toBe(1);
});

test("a new balancer has the certificates immediately, and only balancers can read them", async () => {
  // Such short-lived certificates are renewed at every opportunity. Both balancers soon have the latest.
  await docker(["pause", pebble]);
  await pause(5000);
  const before = await serialOf(site);
  await docker(["rm", "--force", balancer], 30_000);
  await start();
  const after = await serialOf(site);
  await docker(["unpause", pebble]);
  expect(after).toBe(before);
  const open = ["find", "/var/lib/certificates", "-type", "f", "-perm", "/077", "-name", "*.key"];
  expect(await docker(["exec", balancer, ...open])).toBe("");
  expect(await docker(["logs", balancer])).not.toContain("PRIVATE");
  const volumes = "{{range .Mounts}}{{.Name}} {{end}}";
  const others = await docker(["ps", "--quiet", "--filter", `volume=${balancer}-certificates`]);
  expect(others.trim().split("\n")).toHaveLength(2);
  expect(await docker(["inspect", "--format", volumes, balancer])).toContain("-certificates");
});

test("`npm start` retries failed orders immediately", async () => {
  const attempts = async () => {
    const logs = await Promise.all(balancers.map(logsOf));
    return logs.join().split(` no certificate for ${away}`).length;
  };
  // The balancers wait at least a minute between retries, so these attempts cannot be theirs.
  const before = await attempts();
  const began = Date.now();
  for (let round = 0; round < 2; round++) {
    const last = await attempts();
    await start();
    await expect.poll(attempts, { timeout: 20_000, interval: 1000 }).toBeGreaterThan(last);
  }
  expect((await attempts()) - before).toBeGreaterThan((Date.now() - began) / 60_000);
});

test("the hosts keep their certificates until a new CA has issued others", async () => {
  await set("balancer.tls.directory", `https://${pebble}:1/dir`);
  await start();
  expect(await serialOf(site)).not.toBe("");
  await docker(["restart", ...balancers], 60_000);
  await renewed(site, "", 30_000);
});

test("`status` and `drift` fail when a certificate was not renewed in time", async () => {
  const isLate = async () => isOverdue((await certificateOf(site))!);
  await expect.poll(isLate, { timeout: (validity + 60) * 1000, interval: 2000 }).toBe(true);
  const overdue = /certificate of shop\.example +renewed in time +valid until/;
  expect(await project.refuse("drift", "--stack", stack)).toMatch(overdue);
  expect(await project.exit(1, "status", "--stack", stack)).toMatch(/ shop\.example.* is overdue/);
});
