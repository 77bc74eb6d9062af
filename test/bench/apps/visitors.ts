/** The load of the apps and rollout benchmarks. No visitor ever repeats a request, so every failure counts. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { Agent, type IncomingMessage, request, type RequestOptions } from "node:http";
import { connect, type Socket } from "node:net";
import { finished } from "node:stream/promises";
import { pause } from "../../../lib/system/run.ts";

export const requestKinds = ["GET", "POST", "late request", "slow response"] as const;

export type RequestKind = (typeof requestKinds)[number];

/** The requests of one kind. */
export interface Tally {
  sent: number;
  /** How often each failure was seen: a status, or an error's code. */
  readonly failures: Record<string, number>;
}

export interface Visits {
  readonly requests: Readonly<Record<RequestKind, Tally>>;
  /** How often the WebSocket was closed by the other side. */
  readonly websocketCuts: number;
  /** The longest time without a successful GET or POST, in milliseconds. */
  readonly longestGap: number;
}

/** In milliseconds. */
export interface Delays {
  /** From connecting to sending a late request, as after a browser's preconnect. */
  readonly late: number;
  /** How long the server takes for a slow response. */
  readonly slow: number;
  /** After which a request fails, not counting the delays above. */
  readonly timeout: number;
}

/** Who visits, and where. */
export interface Load {
  readonly host: string;
  /** The path of a GET. */
  readonly path: string;
  readonly visitors: Readonly<Partial<Record<RequestKind, number>>>;
  readonly hasWebsocket: boolean;
  readonly delays: Delays;
}

const defaultLoad: Load = {
  host: "127.0.0.1",
  path: "/",
  visitors: { GET: 4, POST: 8, "late request": 4, "slow response": 4 },
  hasWebsocket: true,
  delays: { late: 700, slow: 6000, timeout: 10_000 },
};

/** Milliseconds between a visitor's requests. It keeps a port that refuses at once from getting more load. */
const thinkTime = 10;

/** Sends requests to a port from the moment it is created. */
export class Visitors {
  readonly #host: string;
  readonly #port: number;
  readonly #delays: Delays;
  readonly #keepAlive = new Agent({ keepAlive: true });
  readonly #stopping = new AbortController();
  readonly #loops: readonly Promise<void>[];
  readonly #requests = Object.fromEntries(
    requestKinds.map((kind) => [kind, { sent: 0, failures: {} }]),
  ) as Visits["requests"];
  #websocketCuts = 0;
  #lastResponse = Date.now();
  #longestGap = 0;

  constructor(port: number, load: Partial<Load> = {}) {
    const { host, path, visitors, hasWebsocket, delays } = { ...defaultLoad, ...load };
    this.#host = host;
    this.#port = port;
    this.#delays = delays;
    const post = { agent: this.#keepAlive, method: "POST", path: "/echo" };
    const slow = { agent: false, path: `/slow?delay=${delays.slow}ms` };
    this.#loops = [
      ...this.#start("GET", visitors, () => this.#sendTimed({ agent: false, path })),
      ...this.#start("POST", visitors, () => this.#sendTimed(post, "order")),
      ...this.#start("late request", visitors, () => this.#sendLate()),
      ...this.#start("slow response", visitors, () => this.#send(slow, undefined, delays.slow)),
      ...(hasWebsocket ? [this.#holdWebsocket()] : []),
    ];
  }

  /** Waits for the requests in flight. */
  async stop(): Promise<Visits> {
    this.#noteGap();
    this.#stopping.abort();
    await Promise.all(this.#loops);
    this.#keepAlive.destroy();
    return {
      requests: this.#requests,
      websocketCuts: this.#websocketCuts,
      longestGap: this.#longestGap,
    };
  }

  #start(
    kind: RequestKind,
    visitors: Load["visitors"],
    visit: () => Promise<void>,
  ): Promise<void>[] {
    const tally = this.#requests[kind];
    return Array.from({ length: visitors[kind] ?? 0 }, async () => {
      while (!this.#stopping.signal.aborted) {
        await visit().catch((error: unknown) => {
          const { code, message } = error as NodeJS.ErrnoException;
          const failure = code === "ABORT_ERR" ? "timeout" : (code ?? message);
          tally.failures[failure] = (tally.failures[failure] ?? 0) + 1;
        });
        tally.sent++;
        await pause(thinkTime);
      }
    });
  }

  /** Rejects unless the response is complete and has status 200. */
  async #send(options: RequestOptions, body?: string, delay = 0): Promise<void> {
    const signal = AbortSignal.timeout(delay + this.#delays.timeout);
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ host: this.#host, port: this.#port, signal, ...options }, resolve)
        .on("error", reject)
        .end(body);
    });
    await finished(response.resume());
    if (response.statusCode !== 200) throw new Error(String(response.statusCode));
  }

  async #sendTimed(options: RequestOptions, body?: string): Promise<void> {
    await this.#send(options, body);
    this.#noteGap();
    this.#lastResponse = Date.now();
  }

  #noteGap(): void {
    this.#longestGap = Math.max(this.#longestGap, Date.now() - this.#lastResponse);
  }

  async #sendLate(): Promise<void> {
    // The error shows below, as a closed socket. Without a listener it would end the process.
    const socket = connect(this.#port, this.#host).on("error", () => undefined);
    await pause(this.#delays.late);
    if (!socket.writable) throw new Error("closed before the request");
    await this.#send({ createConnection: () => socket });
  }

  /** Keeps one WebSocket open, and reconnects when it is cut. */
  async #holdWebsocket(): Promise<void> {
    const { signal } = this.#stopping;
    const isStopping = () => signal.aborted;
    while (!isStopping()) {
      const socket = await this.#openWebsocket();
      if (socket !== undefined) {
        // Rejects on a reset, which is a cut as well.
        await once(socket.resume(), "end", { signal }).catch(() => undefined);
        socket.destroy();
        if (!isStopping()) this.#websocketCuts++;
      }
      await pause(thinkTime);
    }
  }

  #openWebsocket(): Promise<Socket | undefined> {
    const headers = {
      Connection: "Upgrade",
      Upgrade: "websocket",
      "Sec-WebSocket-Key": randomBytes(16).toString("base64"),
      "Sec-WebSocket-Version": 13,
    };
    const options = {
      host: this.#host,
      port: this.#port,
      path: "/websocket",
      headers,
      agent: false,
    };
    return new Promise((resolve) => {
      const handshake = request({ ...options, timeout: this.#delays.timeout });
      handshake
        .on("upgrade", (_, socket) => resolve(socket.setTimeout(0)))
        .on("response", () => handshake.destroy())
        .on("timeout", () => handshake.destroy())
        .on("error", () => resolve(undefined))
        .on("close", () => resolve(undefined))
        .end();
    });
  }
}
