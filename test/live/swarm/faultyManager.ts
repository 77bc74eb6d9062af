import { once } from "node:events";
import { createServer, type IncomingMessage, request, type Server } from "node:http";
import { type AddressInfo, connect, type Socket } from "node:net";
import type { BedEngine } from "./bed/bedEngine.ts";

/** The path at which Pulumi's provider reads one secret or configuration. */
const single = /^(\/v[\d.]+)?\/(secrets|configs)\/\w+$/;

/** Proxies client requests to a manager and, on demand, fails reads of a single secret or config. */
export class FaultyManager {
  isFailing = false;
  readonly #server: Server;
  readonly #port: number;

  private constructor(server: Server, port: number) {
    this.#server = server;
    this.#port = port;
  }

  static async start(manager: BedEngine): Promise<FaultyManager> {
    const { hostname: host, port } = new URL(manager.dockerHost);
    const server = createServer();
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    const faulty = new FaultyManager(server, (server.address() as AddressInfo).port);
    server.on("request", (asked, answer) => {
      if (faulty.isFailing && asked.method === "GET" && single.test(asked.url!)) {
        answer.writeHead(500, { "Content-Type": "application/json" });
        answer.end(JSON.stringify({ message: "rpc error: code = DeadlineExceeded" }));
        return;
      }
      const { method, url: path, headers } = asked;
      const passed = request({ host, port, method, path, headers }, (found) => {
        answer.writeHead(found.statusCode!, found.headers);
        found.pipe(answer);
      });
      passed.on("error", () => answer.destroy());
      asked.pipe(passed);
    });
    // Exec sessions and builds take over the connection.
    server.on("upgrade", (asked: IncomingMessage, client: Socket, head: Buffer) => {
      const engine = connect(Number(port), host, () => {
        const pairs = asked.rawHeaders.map((text, at) => text + (at % 2 === 0 ? ": " : "\r\n"));
        engine.write(`${asked.method!} ${asked.url!} HTTP/1.1\r\n${pairs.join("")}\r\n`);
        engine.write(head);
        client.pipe(engine).pipe(client);
      });
      for (const side of [client, engine]) {
        side.on("error", () => {
          client.destroy();
          engine.destroy();
        });
      }
    });
    return faulty;
  }

  get dockerHost(): string {
    return `tcp://127.0.0.1:${this.#port}`;
  }

  stop(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }
}
