/** Asks the members what their handlers have done, through one container; see docker/member/internal/results. */
import { createInterface } from "node:readline";
import type { Duplex } from "node:stream";
import type { Engine } from "../../docker/engine.ts";
import { openTunnel } from "../../docker/tunnel.ts";
import { UserError } from "../../system/errors.ts";
import type { GroupEvent } from "../../serf/config.ts";
import type { LamportRange } from "../../serf/rpc.ts";

/** An event or a query that has been sent. */
export interface Sent extends LamportRange {
  /** As in the setting `handlers`, for example `user:deploy`. */
  readonly event: string;
  readonly payload: Uint8Array;
}

/** About an event that has been sent, or with an action; see `Action` in answer.go. */
export interface Request extends Partial<Sent> {
  readonly action?: "take" | "withdraw and take" | "repeat" | "skip" | "check" | "reload";
}

/** How far a member is with the declared events. */
export interface EventState {
  /** The name of the first event that it does not have as it is declared; empty if there is none. */
  readonly Outdated: string;
  /** The beginning of the payload that it has for that event. Default: none. */
  readonly Payload?: string;
  /** Whether it has taken that event with other scripts. Default: false. */
  readonly IsEdited?: boolean;
  /** Whether that payload is from an event that somebody has sent. Default: false. */
  readonly WasSent?: boolean;
  /** By the name of each event that has succeeded, the beginning of the payload that it runs. An earlier version does not say. */
  readonly Payloads?: Readonly<Record<string, string>>;
  /** The name of the first event that it has taken, and that has not succeeded. */
  readonly Due: string;
  /** Why the last attempt has failed, masked. */
  readonly Failure: string;
  /** False while the events wait for its workload's start. */
  readonly HasBegun: boolean;
  /** Whether its workload is ready. The action `check` asks for this, and for nothing else. */
  readonly IsReady?: boolean;
}

/** What a member has taken of its group's files; see loaded.go. */
export interface Loaded {
  /** Without those that it has set itself. */
  readonly Tags: Readonly<Record<string, string>> | null;
  readonly EventHandlers: readonly string[] | null;
  /** Empty for Serf's default. */
  readonly LogLevel: string;
  /** The name of the copy of the handlers; empty without one. */
  readonly Edition: string;
  /** The revision of the templates. Null until the member has read them, and without a workload. */
  readonly Templates: string | null;
}

export interface Run {
  readonly Handler: string;
  readonly State: "running" | "succeeded" | "failed" | "timed out" | "skipped";
  readonly ExitCode: number;
  readonly Seconds: number;
  /** The bytes of standard output. */
  readonly Size: number;
  /** The last lines after a failure, masked, in base64. */
  readonly Output: string | null;
}

export interface Answer {
  readonly Handlers: readonly string[] | null;
  readonly Runs: readonly Run[] | null;
  readonly HasLater: boolean;
  /** Whether it runs a handler, for any event. */
  readonly IsBusy?: boolean;
  readonly ResponseLimit: number;
  /** An earlier version reports neither of these. During an upgrade, a relay of this version then makes them null. */
  readonly Declared?: EventState | null;
  readonly Loaded?: Loaded | null;
  /** The answer to the action `reload`, which an earlier version does not know. */
  readonly IsReloading?: boolean;
}

export interface Reply {
  readonly Answer: Answer | null;
  readonly Error: string;
}

export interface Addressee {
  readonly name: string;
  /** `host:port`; empty for the relay's own member. */
  readonly address: string;
  /** What the member compares its events with, and all that it takes. Default: those in its group's file. */
  readonly events?: readonly GroupEvent[] | undefined;
}

/** Milliseconds for one request, even if none of a thousand members replies. */
const requestTimeout = 30_000;

export class Relay {
  readonly #stream: Duplex;
  readonly #lines: AsyncIterator<string, undefined>;

  /** @throws if the container does not run, or is of a version that has no relay. */
  static async open(engine: Engine, container: string): Promise<Relay> {
    return new Relay((await openTunnel(engine, container, ["results"])).stream);
  }

  constructor(stream: Duplex) {
    this.#stream = stream;
    // The reader handles errors as well, but not those after its end.
    stream.on("error", () => undefined);
    this.#lines = createInterface({ input: stream })[Symbol.asyncIterator]();
  }

  /** The replies, in the order of the members. */
  async ask(request: Request, members: readonly Addressee[]): Promise<Reply[]> {
    const payload = Buffer.from(request.payload ?? []).toString("base64");
    this.#stream.write(`${JSON.stringify({ ...request, payload, members })}\n`);
    const timer = setTimeout(() => this.#stream.destroy(new Error("timed out")), requestTimeout);
    const line = await this.#lines.next().catch(() => undefined);
    clearTimeout(timer);
    if (line?.value !== undefined) return JSON.parse(line.value) as Reply[];
    throw new UserError(
      "The handlers' results are unknown, because the container that collects them has stopped answering.",
    );
  }

  close(): void {
    this.#stream.destroy();
  }
}
