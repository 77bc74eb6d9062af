import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import type { Duplex } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { requestKinds, Visitors, type Visits } from "../../../bench/apps/visitors.ts";

const patience = { timeout: 10_000 };

/** Starts a server and its visitors, and returns when the WebSocket is open and every kind of request has arrived. */
async function visit(respond: RequestListener, timeout = 10_000) {
  const websockets: Duplex[] = [];
  const paths = new Set<string>();
  const server = createServer((request, response) => {
    paths.add(request.url!);
    respond(request.resume(), response);
  });
  server.on("upgrade", (_, socket) => {
    socket.write("HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n");
    websockets.push(socket.on("error", () => undefined));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const visitors = new Visitors(port, { delays: { late: 50, slow: 1, timeout } });
  onTestFinished(async () => {
    await visitors.stop();
    for (const socket of websockets) socket.destroy();
    server.close().closeAllConnections();
  });
  await vi.waitUntil(() => websockets.length > 0 && paths.size === 3, patience);
  return { server, visitors, websockets };
}

/** The distinct failures of each kind of request that has any. */
function failuresIn({ requests }: Visits) {
  const entries = requestKinds.map((kind) => [kind, Object.keys(requests[kind].failures)] as const);
  return Object.fromEntries(entries.filter(([, failures]) => failures.length > 0));
}

test("nothing fails on a healthy server, and closing our own WebSocket is no cut", async () => {
  const { visitors } = await visit((_, response) => response.end("ok"));
  const visits = await visitors.stop();
  expect(failuresIn(visits)).toEqual({});
  expect(visits.websocketCuts).toBe(0);
  for (const kind of requestKinds) expect(visits.requests[kind].sent, kind).toBeGreaterThan(0);
});

test("a POST whose keep-alive connection is reset fails, and is not sent again", async () => {
  const used = new WeakSet<Socket>();
  let resets = 0;
  const { visitors } = await visit(({ socket }, response) => {
    if (used.has(socket)) {
      resets++;
      socket.destroy();
    } else {
      used.add(socket);
      response.end("ok");
    }
  });
  await vi.waitUntil(() => resets > 0, patience);
  const visits = await visitors.stop();
  expect(failuresIn(visits)).toEqual({ POST: ["ECONNRESET"] });
  expect(visits.requests.POST.failures["ECONNRESET"]).toBe(resets);
});

test("an error status and a truncated response fail", async () => {
  const { visitors } = await visit(({ url, socket }, response) => {
    if (url === "/") response.end("ok");
    else if (url === "/echo") response.writeHead(503).end();
    else response.writeHead(200, { "Content-Length": 10 }).write("half", () => socket.end());
  });
  expect(failuresIn(await visitors.stop())).toEqual({
    POST: ["503"],
    "slow response": ["ECONNRESET"],
  });
});

test("a request without a response times out, and the gap includes the time until the stop", async () => {
  const { visitors } = await visit(() => undefined, 500);
  const visits = await visitors.stop();
  expect(failuresIn(visits)).toEqual(
    Object.fromEntries(requestKinds.map((kind) => [kind, ["timeout"]])),
  );
  expect(visits.longestGap).toBeGreaterThan(0);
});

test("a request whose connection is closed at once fails, also a late one", async () => {
  const server = createServer().on("connection", (socket) => socket.destroy());
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const visitors = new Visitors(port, { delays: { late: 50, slow: 1, timeout: 10_000 } });
  const visits = await visitors.stop();
  expect(Object.keys(failuresIn(visits))).toEqual(requestKinds);
  expect(visits.websocketCuts).toBe(0);
});

test("a load of GETs sends nothing else, and only to its path", async () => {
  const paths = new Set<string>();
  const server = createServer(({ url }, response) => {
    paths.add(url!);
    response.end("ok");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const load = { path: "/version", visitors: { GET: 2 }, hasWebsocket: false };
  const { requests } = await new Visitors(port, load).stop();
  expect(requestKinds.map((kind) => requests[kind].sent)).toEqual([2, 0, 0, 0]);
  expect([...paths]).toEqual(["/version"]);
});

test("each cut of the WebSocket counts once", async () => {
  const { visitors, websockets } = await visit((_, response) => response.end("ok"));
  for (const index of [0, 1]) {
    websockets[index]!.end();
    await vi.waitUntil(() => websockets.length > index + 1, patience);
  }
  expect((await visitors.stop()).websocketCuts).toBe(2);
});
