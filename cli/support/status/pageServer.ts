/**
 * Serves the page of `npm run status -- --serve` on loopback, read only. Sites in the same browser must not read it: they
 * get no CORS headers, and a name of theirs that leads to this machine (DNS rebinding) is refused.
 */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { ownPath } from "../../../lib/host/packageFolder.ts";
import { onOneLine, printable } from "../../../lib/host/printable.ts";
import { headlineOf, isHealthy, noStatus, type Note, notesOn, type Status } from "./screen.ts";

/** Always the same if it is free, so that an open page finds the next command. */
const usualPort = 7380;

const types: Readonly<Record<string, string>> = {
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
  readonly #server = createServer((request, response) => this.#answer(request, response));
  readonly #viewers = new Set<ServerResponse>();
  #latest = "";
  /** Is told when somebody opens the page. */
  onViewer: () => void = () => undefined;

  /** @param port default: {@link usualPort}, or any that is free. */
  static async start(port = usualPort): Promise<PageServer> {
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

  /** Sends everybody who watches the new state of the page. */
  publish(state: PageState): void {
    // Others choose the names of members: no two of them may look the same.
    const safe = (_: string, value: unknown) =>
      typeof value === "string" ? onOneLine(value) : value;
    this.#latest = `data: ${JSON.stringify(state, safe)}\n\n`;
    for (const viewer of this.#viewers) viewer.write(this.#latest);
  }

  stop(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  #answer({ method = "", url = "", headers: asked }: IncomingMessage, response: ServerResponse) {
    const send = (status: number, type: string, content: string | Buffer) =>
      response
        .writeHead(status, { ...headers, "content-type": `${type}; charset=utf-8` })
        .end(content);
    const refuse = (status: number, reason: string) => send(status, "text/plain", `${reason}\n`);
    const { host = "", "sec-fetch-site": site = "same-origin" } = asked;
    const file = url === "/" ? "index.html" : url.slice(1);
    // The port may be another one, of a tunnel.
    if (!/^(localhost|127\.0\.0\.1)(:\d+)?$/i.test(host)) {
      refuse(403, `The host is "${host}", allowed are localhost and 127.0.0.1.`);
    } else if (method !== "GET") refuse(405, `The method is ${method}, allowed is GET.`);
    else if (Object.hasOwn(types, file)) {
      send(200, types[file]!, readFileSync(ownPath(`cli/page/${file}`)));
    } else if (url !== "/state") refuse(404, "There is only one page, at /.");
    // Another site could not read it, but would keep the looks at the cluster going.
    else if (site !== "same-origin") refuse(403, "Only the page itself may ask for that.");
    else this.#watch(response);
  }

  #watch(response: ServerResponse): void {
    response.writeHead(200, { ...headers, "content-type": "text/event-stream" });
    response.write(this.#latest);
    this.#viewers.add(response);
    response.once("close", () => this.#viewers.delete(response));
    this.onViewer();
  }
}

// What the page of `npm run status -- --serve` shows: the status as of `--json`, with the events beside it.

export interface PageState {
  readonly title: string;
  /** What the names of the stack's members begin with. */
  readonly prefix: string;
  readonly isHealthy: boolean;
  readonly notes: readonly Note[];
  readonly status: Status;
  /** The newest first. */
  readonly events: readonly PageEvent[];
}

/** Without payloads: they could be secrets, and every user of this machine can open the page. */
export interface PageEvent {
  readonly time: string;
  readonly type: string;
  readonly names: readonly string[];
}

/** @param found the status, or why there is none. */
export function pageState(
  stack: string,
  prefix: string,
  found: Status | Error,
  isUnderMaintenance: boolean,
): Omit<PageState, "events"> {
  if (found instanceof Error) {
    const title = printable(found.message);
    return { title, prefix, isHealthy: false, notes: [], status: noStatus };
  }
  return {
    title: printable(headlineOf(stack, found)),
    prefix,
    isHealthy: isHealthy(found),
    notes: notesOn(found, isUnderMaintenance).map((one) => ({ ...one, text: printable(one.text) })),
    status: found,
  };
}

/** The words for members after events that the next look confirms. */
const outcomes: Readonly<Record<string, string>> = {
  "member-failed": "failed",
  "member-leave": "left",
  "container-die": "exited",
  "container-pause": "paused",
};

/** The status with what an event says, until the next look: that takes a second on a busy machine. */
export function after({ type, names }: PageEvent, status: Status): Status {
  const outcome = outcomes[type];
  if (outcome === undefined) return status;
  const members = status.members.map((member) =>
    names.includes(member.name) ? { ...member, status: outcome } : member,
  );
  return { ...status, members };
}
