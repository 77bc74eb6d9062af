import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { afterAll, beforeAll } from "vitest";

/** Accepts connections on loopback during the tests of one file or block, but never responds. */
export function silentServer(): { readonly port: number } {
  const place = { port: 0 };
  const sockets = new Set<Socket>();
  const server = createServer((socket) => sockets.add(socket.on("error", () => undefined)));
  beforeAll(async () => {
    await once(server.listen(0, "127.0.0.1"), "listening");
    place.port = (server.address() as AddressInfo).port;
  });
  afterAll(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return place;
}
