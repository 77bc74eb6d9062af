/**
 * Serves the read-only page of `npm run status -- --serve` on loopback. Other sites in the same browser must not read
 * the page: there are no CORS headers, and foreign host names (DNS rebinding) are rejected.
 */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { ownPath } from "../../lib/pulumi/packageFolder.ts";
import { onOneLine, printable } from "../../lib/output/printable.ts";
import type { PageEvent } from "./pageEvents.ts";
import { formatHeadline, isHealthy, noStatus, type Note, statusNotes } from "./screen.ts";
import type { Status } from "./types.ts";

/** A fixed port, so that an open page reconnects when the command is restarted. */
const defaultPort = 7380;

/** Milliseconds between the signs by which the page tells a silent connection from a slow Docker engine. */
const heartbeatInterval = 2000;

const contentTypes: Readonly<Record<string, string>> = {
  "index.html": "text/html",
  "page.css": "text/css",
  "page.mjs": "text/javascript",
};

const headers = {
  "content-security-policy":
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; base-uri 'none'; " +
    "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'",
  "cross-origin-resource-policy": "same-origin",
  "cross-origin-opener-policy": "same-origin",
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  "cache-control": "no-store",
};

export class PageServer {
  readonly #server = createServer((request, response) => this.#handleRequest(request, response));
  readonly #viewers = new Set<ServerResponse>();
  #latest = "";
  /** Called when somebody opens the page. */
  onViewer: () => void = () => undefined;

  /** @param port default: {@link defaultPort}. Falls back to any free port. */
  static async start(port = defaultPort): Promise<PageServer> {
    const page = new PageServer();
    const listen = (at: number) => once(page.#server.listen(at, "127.0.0.1"), "listening");
    await listen(port).catch((error: unknown) => {
      if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE") throw error;
      return listen(0);
    });
    return page;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/`;
  }

  get isWatched(): boolean {
    return this.#viewers.size > 0;
  }

  /** Sends the page's new state to all viewers. */
  publish(state: PageState): void {
    // Member names are untrusted: two different names must not look the same.
    const sanitize = (_: string, value: unknown) =>
      typeof value === "string" ? onOneLine(value) : value;
    this.#latest = `data: ${JSON.stringify(state, sanitize)}\n\n`;
    for (const viewer of this.#viewers) viewer.write(this.#latest);
  }

  stop(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  #handleRequest(
    { method = "", url = "", headers: requestHeaders }: IncomingMessage,
    response: ServerResponse,
  ) {
    const send = (status: number, type: string, content: string | Buffer) =>
      response
        .writeHead(status, { ...headers, "content-type": `${type}; charset=utf-8` })
        .end(content);
    const refuse = (status: number, reason: string) => send(status, "text/plain", `${reason}\n`);
    const { host = "", "sec-fetch-site": site = "same-origin" } = requestHeaders;
    const file = url === "/" ? "index.html" : url.slice(1);
    // Any port is accepted, because a tunnel may use a different port.
    if (!/^(localhost|127\.0\.0\.1)(:\d+)?$/i.test(host)) {
      refuse(403, `The host must be localhost or 127.0.0.1, but is "${host}".`);
    } else if (method !== "GET") refuse(405, `The method must be GET, but is ${method}.`);
    else if (Object.hasOwn(contentTypes, file)) {
      send(200, contentTypes[file]!, readFileSync(ownPath(`cli/page/${file}`)));
    } else if (url !== "/state") refuse(404, "There is only one page, at /.");
    // Another site could not read the response, but its request would keep the cluster polling active.
    else if (site !== "same-origin") refuse(403, "Only the page itself may ask for that.");
    else this.#addViewer(response);
  }

  #addViewer(response: ServerResponse): void {
    response.writeHead(200, { ...headers, "content-type": "text/event-stream" });
    response.write(this.#latest);
    this.#viewers.add(response);
    const heartbeat = setInterval(
      () => response.write("event: heartbeat\ndata:\n\n"),
      heartbeatInterval,
    );
    response.once("close", () => {
      clearInterval(heartbeat);
      this.#viewers.delete(response);
      // Nothing polls the cluster without a viewer, so the next one must not see this state.
      if (!this.isWatched) this.#latest = "";
    });
    this.onViewer();
  }
}

// The page's content: the same status as `--json`, plus the events.

export interface PageState {
  readonly title: string;
  /** The common prefix of the member names. */
  readonly prefix: string;
  readonly isHealthy: boolean;
  readonly notes: readonly Note[];
  readonly status: Status;
  /** Default: the stack has no balancer. */
  readonly siteUrl?: string | undefined;
  /** Milliseconds since the status was read. The browser may have another clock. Default: 0. */
  readonly age?: number;
  /** The newest first. */
  readonly events: readonly PageEvent[];
}

/** @param result the status, or the error that prevented reading it. */
export function pageState(
  stack: string,
  prefix: string,
  result: Status | Error,
  isUnderMaintenance = false,
): Omit<PageState, "events"> {
  if (result instanceof Error) {
    const [title = "", ...lines] = printable(result.message).split(/\n+/);
    const notes = lines.slice(-1).map((text) => ({ text, details: lines.slice(0, -1) }));
    return { title, prefix, isHealthy: false, notes, status: noStatus };
  }
  return {
    title: printable(formatHeadline(stack, result)),
    prefix,
    isHealthy: isHealthy(result),
    notes: statusNotes(result, isUnderMaintenance).map((note) => ({
      ...note,
      text: printable(note.text),
    })),
    // Every user of this machine can open the page.
    status: { ...result, payloads: [] },
  };
}
