/**
 * TCP connections from inside a container, for addresses that this machine does not reach.
 *
 * The builds of busybox differ in when their `nc` exits and what it reports. So `nc` only connects, and then hands the
 * socket to a script (`-e`). What is sent, and how long to wait, is decided in this process.
 */
import type { Duplex } from "node:stream";
import { containerStream } from "./exec.ts";

export interface Tunnel {
  /** Ends as soon as either side closes the connection. */
  readonly stream: Duplex;
  /** What the container printed before it connected. */
  readonly head: string;
}

export interface TunnelOptions {
  /** Milliseconds for each step of connecting. Default: 10,000. */
  readonly timeout?: number | undefined;
  /** The arguments of the script. */
  readonly args?: readonly string[];
}

/** The container could not connect. The message is the system's reason, such as `connection refused`. */
export class ConnectionError extends Error {
  override readonly name = "ConnectionError";
}

const connectedMarker = "tunnel: connected\n";

/** Seconds. Without a limit, `nc` would keep running for minutes after the caller's timeout. */
const connectTimeout = 5;

/**
 * The relay script has the socket as standard input and output, and the tunnel as descriptors 8 and 9: some builds of
 * `nc` use 3 and 4 themselves. `cat` would copy with `sendfile`, which locks the pipe while it waits for the socket.
 * `kill 0` ends the other direction.
 */
const relay = `exec 2> /dev/null; echo "${connectedMarker.trim()}" >&9; { dd bs=16k <&8; kill 0; } & dd bs=16k >&9; kill 0`;

/** Defines `connect HOST PORT`. An `nc` that knows `-v` gives no reason for a failure without it. */
const connectFunction = `connect() {
  case $(nc --help 2>&1) in *-v*) verbose=-vv ;; *) verbose= ;; esac
  exec nc $verbose -w ${connectTimeout} "$1" "$2" -e sh -c '${relay}' 8<&0 9>&1 2>&1
}`;

/**
 * Connects from a container with busybox to an address.
 *
 * @throws ConnectionError; EngineError if the engine does not answer, or the container does not run.
 */
export async function connectFrom(container: string, host: string, port: number): Promise<Duplex> {
  return (await openTunnel(container, 'connect "$@"', { args: [host, String(port)] })).stream;
}

/** Like {@link connectFrom}, with a shell script that ends in `connect HOST PORT`. */
export async function openTunnel(
  container: string,
  script: string,
  { timeout = 10_000, args = [] }: TunnelOptions = {},
): Promise<Tunnel> {
  const command = ["sh", "-c", `${connectFunction}\n${script}`, "sh", ...args];
  const stream = await containerStream(container, command, timeout);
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
  const [, reason = "connection failed"] = /^(?:nc|sh): (?:.*: )?(.+)$/m.exec(output) ?? [];
  return reason.toLowerCase().replace(/^timed out$/, "connection timed out");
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
  request: string,
  timeout: number,
  isComplete: (response: string) => boolean = () => false,
): Promise<string> {
  const timer = setTimeout(() => stream.push(null), timeout);
  let response = "";
  try {
    stream.write(request);
    for await (const text of stream.setEncoding("utf8")) {
      response += text as string;
      if (isComplete(response)) break;
    }
    return response;
  } finally {
    clearTimeout(timer);
    stream.destroy();
  }
}
