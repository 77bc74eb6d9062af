/**
 * TCP connections from inside a member's container, for addresses that this machine does not reach. A program there only
 * connects and copies bytes. What is sent, and how long to wait, is decided in this process.
 */
import type { Duplex } from "node:stream";
import { memberProgram } from "../naming/names.ts";
import type { Engine } from "./engine.ts";
import { containerStream } from "./exec.ts";

export interface Tunnel {
  /** Ends as soon as either side closes the connection. */
  readonly stream: Duplex;
  /** What the container printed before it connected. */
  readonly head: string;
}

/** A command of docker/member, with its arguments. */
export type TunnelCommand = readonly ["connect" | "rpc" | "results", ...string[]];

/** The container could not connect. The message is the system's reason, such as `connection refused`. */
export class ConnectionError extends Error {
  override readonly name = "ConnectionError";
}

const connectedMarker = "tunnel: connected\n";

/** @throws ConnectionError; EngineError if the engine does not answer, or the container does not run. */
export async function connectFrom(
  engine: Engine,
  container: string,
  host: string,
  port: number,
): Promise<Duplex> {
  return (await openTunnel(engine, container, ["connect", `${host}:${port}`])).stream;
}

/**
 * Like {@link connectFrom}, with any command.
 *
 * @param timeout milliseconds for each step of connecting.
 */
export async function openTunnel(
  engine: Engine,
  container: string,
  command: TunnelCommand,
  timeout = 10_000,
): Promise<Tunnel> {
  const stream = await containerStream(engine, container, [memberProgram, ...command], timeout);
  const timer = setTimeout(
    () => stream.destroy(new ConnectionError("connection timed out")),
    timeout,
  );
  try {
    return { stream, head: await readHead(stream) };
  } catch (error) {
    stream.destroy();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

async function readHead(stream: Duplex): Promise<string> {
  let received = Buffer.alloc(0);
  for await (const chunk of stream.iterator({ destroyOnReturn: false })) {
    received = Buffer.concat([received, chunk as Buffer]);
    const end = received.indexOf(connectedMarker);
    if (end < 0) continue;
    // The server may already have sent data.
    stream.unshift(received.subarray(end + connectedMarker.length));
    return received.subarray(0, end).toString();
  }
  throw new ConnectionError(parseFailureReason(received.toString()));
}

/** Extracts only the reason, because the rest of the output may contain secrets. */
function parseFailureReason(output: string): string {
  const [, reason = "connection failed"] = /^tunnel: failed: (?:.*: )?(.+)$/m.exec(output) ?? [];
  return reason.toLowerCase();
}

/**
 * Sends a request and closes the tunnel when the response is complete, the server disconnects, or the timeout expires.
 *
 * @param timeout in milliseconds.
 * @param isComplete default: the answer ends with the connection.
 * @returns the data received so far.
 */
export async function requestThroughTunnel(
  stream: Duplex,
  request: string | Buffer,
  timeout: number,
  isComplete: (response: Buffer) => boolean = () => false,
): Promise<Buffer> {
  const timer = setTimeout(() => stream.push(null), timeout);
  let response = Buffer.alloc(0);
  try {
    stream.write(request);
    for await (const chunk of stream) {
      response = Buffer.concat([response, chunk as Buffer]);
      if (isComplete(response)) break;
    }
    return response;
  } finally {
    clearTimeout(timer);
    stream.destroy();
  }
}
