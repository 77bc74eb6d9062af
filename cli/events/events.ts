/** Follows a cluster's events, and switches to another agent when the connection is lost. */
import { isUtf8 } from "node:buffer";
import { buffer } from "node:stream/consumers";
import type { Engine } from "../../lib/docker/engine.ts";
import { UserError } from "../../lib/system/errors.ts";
import { retry } from "../../lib/system/poll.ts";
import { onOneLine } from "../../lib/output/printable.ts";
import { RpcError } from "../../lib/serf/connection.ts";
import type { SerfEvent } from "../../lib/serf/messages.ts";
import { type Agent, openAgent } from "../stack/agents.ts";

/** Milliseconds to look for another agent after the connection to the current one was lost. */
const reconnectTimeout = 30_000;

/** @param report receives messages about which agent reports the events, and about gaps. */
export async function* clusterEvents(
  engine: Engine,
  stack: string,
  signal: AbortSignal,
  report: (sentence: string) => void,
): AsyncGenerator<SerfEvent, void, undefined> {
  let agent = await openAgent(engine, stack, signal);
  for (;;) {
    report(`Events as ${agent.name} sees them:`);
    try {
      yield* agent.rpc.stream();
      // We closed the connection.
      return;
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      if (signal.aborted) return;
      report(`${error.message} Looking for another agent; events until then are not shown.`);
    } finally {
      await agent.rpc.close();
    }
    agent = await nextAgent(engine, stack, agent.name, signal);
  }
}

async function nextAgent(
  engine: Engine,
  stack: string,
  avoid: string,
  signal: AbortSignal,
): Promise<Agent> {
  const isTransient = (error: unknown) => error instanceof UserError && !signal.aborted;
  try {
    return await retry(() => openAgent(engine, stack, signal, avoid), {
      isTransient,
      timeout: reconnectTimeout,
      interval: 250,
    });
  } catch (error) {
    if (!isTransient(error)) throw error;
    throw new UserError(
      `No agent has answered for ${reconnectTimeout / 1000} s. ${(error as Error).message}`,
    );
  }
}

/** A line for people to read, with the local time. */
export function eventLine(event: SerfEvent, time: Date): string {
  const timeOfDay = time.toTimeString().slice(0, "23:59:59".length);
  const milliseconds = String(time.getMilliseconds()).padStart(3, "0");
  const kind = event.type === "user" ? "event" : event.type;
  // The longest kind is member-update.
  return `${timeOfDay}.${milliseconds}  ${kind.padEnd(13)}  ${onOneLine(contentOf(event))}`;
}

/** A JSON object for programs, on one line, with the time in UTC. */
export function eventJson(event: SerfEvent, time: Date): string {
  const head = { time: time.toISOString(), type: event.type };
  if ("members" in event) {
    const members = event.members.map(({ name, address, tags }) => ({ name, address, tags }));
    return JSON.stringify({ ...head, members });
  }
  const { name, payload, lamport } = event;
  return JSON.stringify({ ...head, name, ...readablePayload(payload), lamport });
}

function contentOf(event: SerfEvent): string {
  if (!("members" in event)) return `${event.name}  ${shownPayload(event.payload)}`.trimEnd();
  const members = event.members.map(({ name, address, tags }) =>
    [name, address, ...Object.entries(tags).map((tag) => tag.join("="))].join(" "),
  );
  return members.join(", ");
}

/** The bytes of the argument PAYLOAD: its text, or standard input for `-`. Default: no bytes. */
export async function payloadFrom(argument: string | undefined): Promise<Uint8Array> {
  return argument === "-" ? await buffer(process.stdin) : Buffer.from(argument ?? "");
}

/** Text when the payload is UTF-8 that is safe to print on a terminal, else base64. */
export function readablePayload(bytes: Uint8Array) {
  const payload = Buffer.from(bytes);
  // Control characters except tabs and line ends, and those for bidirectional text.
  const isUnsafe = /(?![\t\n\r])\p{Cc}|\p{Bidi_Control}/u.test(payload.toString());
  const encoding = isUtf8(payload) && !isUnsafe ? "utf-8" : "base64";
  return { payload: payload.toString(encoding), encoding } as const;
}

/** A payload for people to read. Trailing whitespace is removed, and base64 is marked as such. */
export function shownPayload(bytes: Uint8Array): string {
  const { payload, encoding } = readablePayload(bytes);
  return encoding === "utf-8"
    ? payload.trimEnd()
    : `${payload} (base64 of ${bytes.length} bytes that are not printable text)`;
}
