/** Generates load that resembles many browsers, which retry a request when its keep-alive connection was closed. */
import { Agent, request } from "node:http";
import type { Socket } from "node:net";
import { pause } from "../../../lib/system/run.ts";

/** The results of the requests. */
export interface Served {
  readonly requests: number;
  /** How often each kind of failure was seen: a status, or the error's code. */
  readonly failures: Readonly<Record<string, number>>;
  /** The longest gap between two responses across all connections, in milliseconds. */
  readonly longestGap: number;
}

/** Milliseconds after which a request counts as failed. */
const patience = 10_000;

/** Sends GET requests to a URL on several connections at the same time. */
export class Load {
  readonly #url: string;
  readonly #idle: number;
  readonly #agent: Agent;
  /**
   * The connections that have carried a request. The agent's own flag is false for a request that queued until another
   * released the connection.
   */
  readonly #kept = new WeakSet<Socket>();
  readonly #workers: readonly Promise<void>[];
  readonly #failures: Record<string, number> = {};
  /** How many requests got each response with status 200. */
  readonly answers = new Map<string, number>();
  /** When each of these responses first arrived, and when the last request that got it was sent, in milliseconds. */
  readonly times = new Map<string, { readonly first: number; readonly lastSent: number }>();
  #requests = 0;
  #isOver = false;
  #last = Date.now();
  #longestGap = 0;

  /** @param idle milliseconds between a response and the next request on its connection. */
  constructor(url: string, connections = 10, idle = 0) {
    this.#url = url;
    this.#idle = idle;
    this.#agent = new Agent({ keepAlive: true, maxSockets: connections });
    this.#workers = Array.from({ length: connections }, () => this.#work());
  }

  /** The number of requests so far. */
  get requests(): number {
    return this.#requests;
  }

  /** Resolves when this many requests have completed in total. */
  async reach(requests: number): Promise<void> {
    while (this.#requests < requests) await pause(50);
  }

  /** Stops once all requests that were sent have completed. */
  async end(): Promise<Served> {
    this.#isOver = true;
    await Promise.all(this.#workers);
    this.#agent.destroy();
    return {
      requests: this.#requests,
      failures: this.#failures,
      longestGap: this.#longestGap,
    };
  }

  async #work(): Promise<void> {
    while (!this.#isOver) {
      const failure = await this.#ask();
      this.#requests++;
      if (failure !== undefined) {
        this.#failures[failure] = (this.#failures[failure] ?? 0) + 1;
        // Otherwise a server that refuses at once would get all of the load.
        await pause(20);
        continue;
      }
      this.#longestGap = Math.max(this.#longestGap, Date.now() - this.#last);
      this.#last = Date.now();
      if (this.#idle > 0) await pause(this.#idle);
    }
  }

  #note(text: string, sent: number): void {
    this.answers.set(text, (this.answers.get(text) ?? 0) + 1);
    const { first = performance.now(), lastSent = 0 } = this.times.get(text) ?? {};
    this.times.set(text, { first, lastSent: Math.max(lastSent, sent) });
  }

  #ask(): Promise<string | undefined> {
    return new Promise((resolve) => {
      let [isAnswered, isKept] = [false, false];
      const begin = performance.now();
      const sent = request(this.#url, { agent: this.#agent, timeout: patience }, (response) => {
        isAnswered = true;
        let text = "";
        response.setEncoding("utf8").on("data", (part: string) => (text += part));
        response.on("end", () => {
          const isGood = response.statusCode === 200;
          if (isGood) this.#note(text.trim(), begin);
          resolve(isGood ? undefined : String(response.statusCode));
        });
        response.on("error", (error) => resolve(error.message));
      });
      sent.on("socket", (socket) => {
        isKept = this.#kept.has(socket);
        this.#kept.add(socket);
      });
      sent.on("timeout", () => sent.destroy(new Error("timeout")));
      sent.on("error", (error: NodeJS.ErrnoException) => {
        // A server may close a keep-alive connection, and browsers then retry. HAProxy relies on that when an instance
        // exits in the middle of a request. A connection that closes just as the agent hands it out fails before the
        // `socket` event, with nothing sent.
        const isClosed =
          (isKept || sent.reusedSocket) && error.code === "ECONNRESET" && !isAnswered;
        resolve(isClosed ? this.#ask() : (error.code ?? error.message));
      });
      sent.end();
    });
  }
}

/**
 * Runs the action under load, and continues until enough requests were sent.
 *
 * @param idle milliseconds between a response and the next request on its connection.
 * @returns the request results, the time of each response, and the action's return value.
 */
export async function servedDuring<T>(
  url: string,
  enough: number,
  work: () => Promise<T>,
  idle = 0,
): Promise<Served & Pick<Load, "times"> & { readonly done: T }> {
  const load = new Load(url, undefined, idle);
  try {
    await load.reach(Math.min(500, enough));
    const done = await work();
    await load.reach(enough);
    return { ...(await load.end()), times: load.times, done };
  } finally {
    await load.end();
  }
}
