import { createServer, type IncomingMessage } from "node:http";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import { onTestFinished } from "vitest";
import { temporaryFolder } from "./temporaryFolder.ts";

interface FakeAnswer {
  readonly status?: number;
  /** Default: JSON. */
  readonly type?: string;
  readonly body: string | Buffer;
}

/** An engine on a socket, for tests of the HTTP transport. It responds only to the requests that the test defines. */
export class EngineServer {
  readonly dir = temporaryFolder();
  /** By request, for example `GET /v1.41/version`. */
  answers: Readonly<Record<string, FakeAnswer>> = {};
  /** The newest API version that it reports. */
  apiVersion: string | undefined = "1.41";
  /** The content type of its answer to a ping. */
  pingType = "text/plain";
  /** The headers of its answer to `HEAD /_ping`. */
  pingHeaders: Readonly<Record<string, string>> = {};
  pings = 0;
  readonly #previousHost = process.env["DOCKER_HOST"];
  readonly asked: { request: string; type: string | undefined; body: string }[] = [];
  readonly #server = createServer((request, response) => {
    void text(request).then((body) => {
      const name = nameOf(request);
      if (name.startsWith("HEAD") && name.endsWith("/_ping")) {
        response.writeHead(200, this.pingHeaders).end();
        return;
      }
      if (name === "GET /_ping") {
        this.pings++;
        const { apiVersion } = this;
        response.setHeader("content-type", this.pingType);
        response.writeHead(200, apiVersion ? { "api-version": apiVersion } : {}).end("OK");
        return;
      }
      this.asked.push({ request: name, type: request.headers["content-type"], body });
      const answer = this.answers[name];
      if (answer === undefined) return;
      response.writeHead(answer.status ?? 200, {
        "content-type": answer.type ?? "application/json",
      });
      response.end(answer.body);
    });
  });

  /** Starts a server for the current test, and sets `DOCKER_HOST` to it. */
  static async start(): Promise<EngineServer> {
    const fake = new EngineServer();
    onTestFinished(() => fake.stop());
    const socket = join(fake.dir, "socket");
    await new Promise<void>((resolve) => fake.#server.listen(socket, resolve));
    process.env["DOCKER_HOST"] = `unix://${socket}`;
    return fake;
  }

  /** Hands hijacked connections to a program. */
  onUpgrade(program: (socket: Duplex) => void): void {
    this.#server.on("upgrade", (request, socket) => {
      this.asked.push({ request: nameOf(request), type: undefined, body: "" });
      socket.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
      program(socket);
    });
  }

  stop(): void {
    process.env["DOCKER_HOST"] = this.#previousHost;
    this.#server.closeAllConnections();
    this.#server.close();
  }
}

function nameOf({ method, url }: IncomingMessage): string {
  return `${String(method)} ${String(url)}`;
}
