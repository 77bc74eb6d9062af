/**
 * A client of the Docker engine's HTTP API, for requests that are too frequent to start the docker client for each.
 */
import { pause } from "../host/run.ts";
import { connectEngine, type EngineConnection, type EngineStream, exchange } from "./connection.ts";

/** A request that the engine refused or did not answer. The message contains the engine's own error text. */
export class EngineError extends Error {
  override readonly name = "EngineError";
  /** The HTTP status; undefined if there was no answer. */
  readonly status: number | undefined;
  /** The message without the request. */
  readonly reason: string;

  constructor(request: string, reason: string, status?: number) {
    super(`${request}: ${reason}`);
    this.reason = reason;
    this.status = status;
  }
}

export interface EngineRequest {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  /** With the query, without the API's version, for example `/containers/json?all=1`. */
  readonly path: string;
  /** A value is sent as JSON, a buffer as a tar archive. Default: no body. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  /** Timeout of the whole request in milliseconds. Over SSH it begins when it is the request's turn. Default: 30,000. */
  readonly timeout?: number;
}

const usualTimeout = 30_000;

/**
 * Sends a request to the docker client's engine; see context.ts.
 *
 * @returns the parsed JSON of the answer; any other content as a buffer.
 * @throws EngineError when the engine refuses the request, cannot be reached or does not answer in time.
 */
export async function engine(wanted: EngineRequest): Promise<unknown> {
  for (let attempt = 1; ; attempt++) {
    try {
      return (await send(wanted)).found;
    } catch (error) {
      if (attempt === mostAttempts || !isDisturbedRead(wanted, error)) throw error;
      await pause(attempt * 100);
    }
  }
}

const mostAttempts = 6;

/** containerd's image store fails to list or inspect images while one is being removed, also by somebody else. */
function isDisturbedRead({ method, path }: EngineRequest, error: unknown): boolean {
  const isRead = method === "GET" && path.startsWith("/images/");
  const halfRemoved =
    /code = NotFound|content digest \S+ not found|snapshot \S+ does not exist|consistency error/;
  return isRead && error instanceof EngineError && halfRemoved.test(error.reason);
}

/**
 * Sends a request that turns its connection into a stream. Errors as of {@link engine}.
 *
 * Source: https://docs.docker.com/reference/api/engine/version/v1.41/#tag/Container/operation/ContainerAttach
 */
export async function upgrade(wanted: EngineRequest): Promise<EngineStream> {
  return (await send(wanted, { connection: "Upgrade", upgrade: "tcp" })).stream!;
}

/** @param upgrading the headers that ask for a stream. Default: none is asked for. */
async function send(
  { method, path, body, headers: given, timeout = usualTimeout }: EngineRequest,
  upgrading?: { readonly connection: string; readonly upgrade: string },
) {
  const name = `${method} ${path.replace(/\?.*/, "")}`;
  const isArchive = Buffer.isBuffer(body);
  const content = body === undefined || isArchive ? body : Buffer.from(JSON.stringify(body));
  const type = isArchive ? "application/x-tar" : "application/json";
  const described = content && { "content-type": type, "content-length": content.length };
  const headers = { ...given, ...described, ...upgrading };
  try {
    const answer = await withSlot(async (connection) => {
      const signal = AbortSignal.timeout(timeout);
      const version = await versionFor(connection, signal);
      const options = { method, path: `/v${version}${path}`, signal, headers };
      return await exchange(connection, options, content);
    });
    const { status, data, stream } = answer;
    if (status >= 400 || (upgrading && stream === undefined)) {
      throw new EngineError(name, reasonIn(data, status), status);
    }
    const isJson = answer.headers["content-type"]?.startsWith("application/json") ?? false;
    const found = isJson && data.length > 0 ? (JSON.parse(data.toString()) as unknown) : data;
    return { found, stream };
  } catch (error) {
    if (error instanceof EngineError) throw error;
    const { name: kind, message } = error as Error;
    const isLate = kind === "AbortError" || kind === "TimeoutError";
    throw new EngineError(name, isLate ? "did not answer in time" : message);
  }
}

/** Returns the engine's version. Errors as of {@link engine}. */
export async function pingEngine(timeout = usualTimeout): Promise<string> {
  const answer = await engine({ method: "GET", path: "/version", timeout });
  return (answer as { readonly Version: string }).Version;
}

/** The N of the API version 1.N that is used with the engine. Errors as of {@link engine}. */
export async function apiVersion(): Promise<number> {
  if (!agreed.has(connectEngine())) await pingEngine();
  return Number(agreed.get(connectEngine())!.split(".")[1]);
}

/** Builds a query string: strings as they are, other values as JSON, which is the form of the engine's filters. */
export function query(parameters: Readonly<Record<string, unknown>>): string {
  const texts = Object.entries(parameters).map(([key, value]): [string, string] => [
    key,
    typeof value === "string" ? value : JSON.stringify(value),
  ]);
  return new URLSearchParams(texts).toString();
}

let underWay = 0;
const waiting: (() => void)[] = [];

async function withSlot<T>(work: (connection: EngineConnection) => Promise<T>): Promise<T> {
  const connection = connectEngine();
  while (underWay >= connection.atOnce) {
    await new Promise<void>((resolve) => waiting.push(resolve));
  }
  underWay++;
  try {
    return await work(connection);
  } finally {
    underWay--;
    waiting.shift()?.();
  }
}

function reasonIn(data: Buffer, status: number): string {
  try {
    return (JSON.parse(data.toString()) as { message: string }).message;
  } catch {
    return data.toString().trim() || `status ${status}`;
  }
}

// Negotiates the version of the engine's HTTP API.

/**
 * The supported API versions 1.N: from that of Docker 20.10 to that of Docker 29.2. Newer engines still support
 * older versions, but not all of them: the first releases of Docker 29 refuse versions before 1.44
 * (https://docs.docker.com/engine/release-notes/29/).
 */
const [oldest, newest] = [41, 53];

const agreed = new WeakMap<EngineConnection, string>();

/**
 * The newest version that both sides support. As for the docker client, the engine's version is in its answer to a
 * ping (https://docs.docker.com/reference/api/engine/#versioned-api-and-sdk).
 */
export async function versionFor(
  connection: EngineConnection,
  signal: AbortSignal,
): Promise<string> {
  const known = agreed.get(connection);
  if (known !== undefined) return known;
  const { headers } = await exchange(connection, { method: "GET", path: "/_ping", signal });
  const minor = Number(/^1\.(\d+)$/.exec(String(headers["api-version"]))?.[1] ?? oldest);
  const version = `1.${Math.min(Math.max(minor, oldest), newest)}`;
  agreed.set(connection, version);
  return version;
}
