import { readFileSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import { type ClientHttp2Session, connect, constants } from "node:http2";
import { once } from "node:events";
import {
  type AddressInfo,
  connect as connectTcp,
  createServer,
  type Server,
  type Socket,
} from "node:net";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { balancerStatus } from "../../../../lib/apps/balancer/control.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import type { BalancedApp } from "../../../../lib/settings/apps/balancedApps.ts";
import { docker } from "../../../support/docker.ts";
import { ask } from "../../support/ask.ts";
import { balancerWith, Bed } from "./bed.ts";

// Many clients at once, and proxies in front of the balancer.

const [port, securePort] = [18_474, 18_475];
const bed = new Bed("serf-e2e-load", "172.31.236");
const pem = readFileSync(
  join(import.meta.dirname, "../../../unit/lib/apps/balancer/site.pem"),
  "utf8",
);
const maxConnections = 160;
const settings = (more: object = {}) => {
  const tls = { port: securePort, certificate: "site", redirect: false };
  return balancerWith({ port, maxConnections, tls, ...more });
};

/** A web server with a page that shows the client information it received. */
const site = `
  mkdir -p /tmp/www/cgi-bin && cd /tmp/www && echo site | tee index.html up
  printf '#!/bin/sh\\necho; echo $HTTP_X_FORWARDED_FOR $HTTP_X_FORWARDED_PROTO $HTTP_X_FORWARDED_HOST $HTTP_X_REAL_IP $HTTP_FORWARDED\\n' > cgi-bin/origin
  chmod +x cgi-bin/* && exec httpd -f -p 8080`;

/** Accepts connections and reads nothing. */
const deaf = "exec nc -ll -p 8080 -e sleep 1000";

let apps: readonly BalancedApp[];

beforeAll(async () => {
  await bed.build();
  await bed.startBalancer(settings(), []);
  await bed.startApp("site", "site", 101, site);
  await bed.startApp("deaf", "deaf", 102, deaf);
  apps = [
    { group: "web", port: 8080, check: "/up", instances: [await bed.instance("site", 101)] },
    { group: "deaf", port: 8080, path: "/deaf", instances: [await bed.instance("deaf", 102)] },
  ];
  await bed.configure(settings(), apps, pem);
}, 600_000);

/** Makes a server in this process listen where the balancer can reach it, and returns the address. */
async function listen(server: Server): Promise<string> {
  await once(server.listen({ port: 0, host: bed.address(1), backlog: 4096 }), "listening");
  return `${bed.address(1)}:${(server.address() as AddressInfo).port}`;
}

function openSessions(count: number): ClientHttp2Session[] {
  return Array.from({ length: count }, () =>
    connect(`https://127.0.0.1:${securePort}`, { rejectUnauthorized: false }).on(
      "error",
      () => undefined,
    ),
  );
}

/**
 * The status of a request, or the error message if there is none. A request that HAProxy has not read is retried, as
 * browsers do.
 */
function statusOf(session: ClientHttp2Session, path: string): Promise<number | string> {
  return new Promise((resolve) => {
    const sent = session.request({ ":path": path });
    sent
      .on("response", (headers) => resolve(headers[":status"]!))
      .on("error", ({ message }: Error) => {
        const isRefused = sent.rstCode === constants.NGHTTP2_REFUSED_STREAM;
        resolve(isRefused ? statusOf(session, path) : message);
      });
    sent.resume();
  });
}

test("uploads to an app that does not read leave the balancer enough memory for others", async () => {
  await expect.poll(async () => (await ask(port)).text, { timeout: 20_000 }).toBe("site");
  const sessions = openSessions(130);
  for (const session of sessions) {
    const sent = session
      .request({ ":method": "POST", ":path": "/deaf" })
      .on("error", () => undefined);
    sent.write(Buffer.alloc(2_000_000));
  }
  try {
    // Until no more data is accepted.
    let taken = -1;
    const isFull = () => {
      const before = taken;
      taken = sessions.reduce((sum, { socket }) => sum + socket.bytesWritten, 0);
      return taken === before;
    };
    await expect.poll(isFull, { interval: 3000, timeout: 60_000 }).toBe(true);
    expect(await ask(port)).toMatchObject({ text: "site" });
    const format = "{{.RestartCount}} {{.State.OOMKilled}}";
    expect(await docker(["inspect", "--format", format, bed.balancer])).toContain("0 false");
  } finally {
    sessions.forEach((session) => session.destroy());
  }
});

test("each of many requests on few connections gets its response", async () => {
  // This process is the app: a server that spawns a process per request would keep too many waiting.
  const server = createHttpServer((_, response) => {
    setTimeout(() => response.end("slow"), 1000);
  });
  const hosts = [await listen(server)];
  await bed.configure(settings(), [{ group: "web", hosts }], pem);
  await expect.poll(async () => (await ask(port)).status, { timeout: 20_000 }).toBe(200);
  const sessions = openSessions(30);
  try {
    const statuses = await Promise.all(
      sessions.flatMap((session) => Array.from({ length: 30 }, () => statusOf(session, "/"))),
    );
    expect(new Set(statuses)).toEqual(new Set([200]));
  } finally {
    sessions.forEach((session) => session.destroy());
    server.close();
    await bed.configure(settings(), apps, pem);
  }
});

test("when all connections are in use, the status says so", async () => {
  const open = Array.from({ length: maxConnections + 5 }, () =>
    connectTcp(port, "127.0.0.1").on("error", () => undefined),
  );
  try {
    const taken = { open: maxConnections, most: maxConnections };
    await expect
      .poll(() => balancerStatus(clientEngine(), bed.balancer), { timeout: 9000 })
      .toMatchObject({ connections: taken });
    const servers = await bed.servers();
    expect(servers.map(({ member, status }) => [member, status])).toEqual([
      ["site", "up"],
      ["deaf", "up"],
    ]);
  } finally {
    open.forEach((socket) => socket.destroy());
  }
});

test("only a trusted proxy can set the client's address", async () => {
  const headers = {
    "X-Forwarded-For": "203.0.113.9",
    "X-Forwarded-Proto": "https",
    "X-Forwarded-Host": "shop.example",
    "X-Real-IP": "203.0.113.8",
    Forwarded: "for=203.0.113.7",
  };
  const received = async () => (await ask(port, "/cgi-bin/origin", "GET", headers)).text;
  // The engine connects for the clients on its own host.
  const gateway = bed.address(1);
  expect(await received()).toBe(`${gateway} http`);
  await bed.configure(settings({ trustedProxies: [`${gateway}/32`] }), apps, pem);
  expect(await received()).toBe("203.0.113.9 https shop.example 203.0.113.8 for=203.0.113.7");
});

test("a request may have 30 kB of headers", async () => {
  const { status } = await ask(port, "/", "GET", { Cookie: "x".repeat(30_000) });
  expect(status).toBe(200);
});

test("a long URL survives the redirect to HTTPS", async () => {
  const tls = { port: securePort, certificate: "site" };
  await bed.configure(settings({ tls }), apps, pem);
  const path = `/search?q=${"x".repeat(5000)}`;
  const answer = await fetch(`http://127.0.0.1:${port}${path}`, { redirect: "manual" });
  expect(answer.headers.get("location")).toBe(`https://127.0.0.1:${securePort}${path}`);
});

test("HAProxy gets no huge pages, with which the next test needs twice the memory", async () => {
  const script = "for id in $(pidof haproxy); do grep THP_enabled /proc/$id/status; done | sort -u";
  expect(await docker(["exec", bed.balancer, "sh", "-c", script])).toBe("THP_enabled:\t0\n");
});

test("open websockets from previous configurations do not exhaust the balancer's memory", async () => {
  const most = 2000;
  // This process is the app as well.
  const server = createServer((socket) => {
    const upgrade = "Upgrade: raw\r\nConnection: Upgrade";
    socket
      .on("error", () => undefined)
      .once("data", () => socket.write(`HTTP/1.1 101 Switching Protocols\r\n${upgrade}\r\n\r\n`));
  });
  const hosts = [await listen(server)];
  const clients: Socket[] = [];
  const open = async () => {
    // Not through the published port: each connection there uses six file descriptors in an engine process.
    const client = connectTcp(8080, bed.address(2)).on("error", () => undefined);
    clients.push(client);
    client.write("GET / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: raw\r\n\r\n");
    const [answer] = (await once(client, "data")) as [Buffer];
    return answer.toString().split(" ")[1];
  };
  try {
    for (const answerTimeout of [31, 32, 33, 34, 35]) {
      const next = settings({ maxConnections: most, answerTimeout, tls: {} });
      await bed.configure(next, [{ group: "web", hosts }]);
      await expect.poll(open, { timeout: 20_000 }).toBe("101");
      const statuses = await Promise.all(Array.from({ length: most - 10 }, open));
      expect(new Set(statuses)).toEqual(new Set(["101"]));
    }
    const format = "{{.RestartCount}} {{.State.OOMKilled}}";
    expect(await docker(["inspect", "--format", format, bed.balancer])).toContain("0 false");
  } finally {
    clients.forEach((client) => client.destroy());
    server.close();
  }
}, 200_000);
