/**
 * A client of the Docker engine's HTTP API, for requests that are too frequent to start the docker client for each.
 */
import { pause } from "../host/run.ts";
import { connectEngine, type EngineConnection, type EngineStream, exchange } from "./connection.ts";

/** A request that the engine refused or did not answer. The message contains the engine's own error text. */
export class EngineError extends Error {
  override readonly name = "EngineError";
  /** The HTTP status; undefined if there was no response. */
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
  /** Timeout of the whole request in milliseconds, excluding time queued for an SSH connection. Default: 30,000. */
  readonly timeout?: number;
  /** Receives a successful response as it arrives, which is then not returned. Default: it is collected. */
  readonly onData?: (chunk: Buffer) => void;
}

const defaultTimeout = 30_000;

/**
 * Sends a request to the docker client's engine; see context.ts.
 *
 * @returns the parsed JSON of the response; any other content as a buffer.
 * @throws EngineError when the engine refuses the request, cannot be reached or does not answer in time.
 */
export async function engine(request: EngineRequest): Promise<unknown> {
  for (let attempt = 1; ; attempt++) {
    try {
      return (await send(request)).found;
    } catch (error) {
      if (attempt === maxAttempts || !isTransientImageError(request, error)) throw error;
      await pause(attempt * 100);
    }
  }
}

const maxAttempts = 6;

/** containerd's image store fails to list or inspect images while one is being removed, even by another client. */
function isTransientImageError({ method, path }: EngineRequest, error: unknown): boolean {
  const isRead = method === "GET" && path.startsWith("/images/");
  const halfRemoved =
    /code = NotFound|content digest \S+ not found|snapshot \S+ does not exist|consistency error/;
  return isRead && error instanceof EngineError && halfRemoved.test(error.reason);
}

/**
 * Sends a request that turns its connection into a stream. Throws like {@link engine}.
 *
 * Source: https://docs.docker.com/reference/api/engine/version/v1.41/#tag/Container/operation/ContainerAttach
 */
export async function upgrade(request: EngineRequest): Promise<EngineStream> {
  return (await send(request, { connection: "Upgrade", upgrade: "tcp" })).stream!;
}

/** @param upgradeHeaders the headers that request a stream. Default: no upgrade. */
async function send(
  { method, path, body, headers: extraHeaders, timeout = defaultTimeout, onData }: EngineRequest,
  upgradeHeaders?: { readonly connection: string; readonly upgrade: string },
) {
  const name = `${method} ${path.replace(/\?.*/, "")}`;
  const isArchive = Buffer.isBuffer(body);
  const content = body === undefined || isArchive ? body : Buffer.from(JSON.stringify(body));
  const type = isArchive ? "application/x-tar" : "application/json";
  const contentHeaders = content && { "content-type": type, "content-length": content.length };
  const headers = { ...extraHeaders, ...contentHeaders, ...upgradeHeaders };
  try {
    const response = await withSlot(async (connection) => {
      const signal = AbortSignal.timeout(timeout);
      const version = await negotiateVersion(connection, signal);
      const options = { method, path: `/v${version}${path}`, signal, headers };
      return await exchange(connection, options, content, onData);
    });
    const { status, data, stream } = response;
    if (status >= 400 || (upgradeHeaders && stream === undefined)) {
      throw new EngineError(name, parseErrorMessage(data, status), status);
    }
    const isJson = response.headers["content-type"]?.startsWith("application/json") ?? false;
    const result = isJson && data.length > 0 ? (JSON.parse(data.toString()) as unknown) : data;
    return { found: result, stream };
  } catch (error) {
    if (error instanceof EngineError) throw error;
    const { name: kind, message } = error as Error;
    const isTimeout = kind === "AbortError" || kind === "TimeoutError";
    throw new EngineError(name, isTimeout ? "did not answer in time" : message);
  }
}

/** Returns the engine's version. Throws like {@link engine}. */
export async function pingEngine(timeout = defaultTimeout): Promise<string> {
  const response = await engine({ method: "GET", path: "/version", timeout });
  return (response as { readonly Version: string }).Version;
}

/** The N of the API version 1.N that is used with the engine. Throws like {@link engine}. */
export async function apiVersion(): Promise<number> {
  if (!negotiatedVersions.has(connectEngine())) await pingEngine();
  return Number(negotiatedVersions.get(connectEngine())!.split(".")[1]);
}

/** Builds a query string: strings as they are, other values as JSON, which is the form of the engine's filters. */
export function query(parameters: Readonly<Record<string, unknown>>): string {
  const entries = Object.entries(parameters).map(([key, value]): [string, string] => [
    key,
    typeof value === "string" ? value : JSON.stringify(value),
  ]);
  return new URLSearchParams(entries).toString();
}

let activeRequests = 0;
const waiting: (() => void)[] = [];

async function withSlot<T>(work: (connection: EngineConnection) => Promise<T>): Promise<T> {
  const connection = connectEngine();
  while (activeRequests >= connection.atOnce) {
    await new Promise<void>((resolve) => waiting.push(resolve));
  }
  activeRequests++;
  try {
    return await work(connection);
  } finally {
    activeRequests--;
    waiting.shift()?.();
  }
}

function parseErrorMessage(data: Buffer, status: number): string {
  try {
    return (JSON.parse(data.toString()) as { message: string }).message;
  } catch {
    return data.toString().trim() || `status ${status}`;
  }
}

/**
 * The supported API versions 1.N: from that of Docker 20.10 to that of Docker 29.2. Newer engines still support
 * older versions, but not all of them: the first releases of Docker 29 refuse versions before 1.44
 * (https://docs.docker.com/engine/release-notes/29/).
 */
const [oldestApi, newestApi] = [41, 53];

const negotiatedVersions = new WeakMap<EngineConnection, string>();

/**
 * The newest API version that both sides support. Like the docker client, this function reads the engine's version from
 * a ping response (https://docs.docker.com/reference/api/engine/#versioned-api-and-sdk).
 */
export async function negotiateVersion(
  connection: EngineConnection,
  signal: AbortSignal,
): Promise<string> {
  const cached = negotiatedVersions.get(connection);
  if (cached !== undefined) return cached;
  const { headers } = await exchange(connection, { method: "GET", path: "/_ping", signal });
  const minor = Number(/^1\.(\d+)$/.exec(String(headers["api-version"]))?.[1] ?? oldestApi);
  const version = `1.${Math.min(Math.max(minor, oldestApi), newestApi)}`;
  negotiatedVersions.set(connection, version);
  return version;
}
