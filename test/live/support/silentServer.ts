import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { afterAll, beforeAll } from "vitest";

interface SilentServer {
  readonly port: number;
  /** The `performance.now()` of each connection. */
  readonly connectionTimes: readonly number[];
}

/** Accepts connections on loopback during the tests of one file or block, but never responds. */
export function silentServer(): SilentServer {
  const place = { port: 0, connectionTimes: [] as number[] };
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    place.connectionTimes.push(performance.now());
    sockets.add(socket.on("error", () => undefined));
  });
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
