import { once } from "node:events";
import { Agent, createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { Load } from "../../../live/support/load.ts";

test("a request fails on an incomplete response, but not when the server closes a keep-alive connection", async () => {
  let status = 200;
  const server = createServer((_, response) => {
    setTimeout(() => response.writeHead(status).end("ok"), 1);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const load = new Load(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
  const closing = setInterval(() => server.closeIdleConnections(), 7);
  await load.reach(500);
  status = 503;
  await load.reach(load.requests + 20);
  clearInterval(closing);
  const { failures } = await load.end();
  server.close();
  expect(Object.keys(failures)).toEqual(["503"]);
});

test("a request does not fail when it is assigned a keep-alive connection just as that closes", async () => {
  const server = createServer((_, response) => response.end("ok")).listen(0, "127.0.0.1");
  await once(server, "listening");
  // On a busy machine the client can lose the CPU right here, after it has taken the connection from its pool.
  const reuse = vi.spyOn(Agent.prototype, "reuseSocket").mockImplementation((_, request) => {
    request.reusedSocket = true;
    server.closeAllConnections();
  });
  onTestFinished(() => reuse.mockRestore());
  const load = new Load(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`, 1, 5);
  await load.reach(10);
  expect(reuse).toHaveBeenCalled();
  const { failures } = await load.end();
  server.close();
  expect(failures).toEqual({});
});
