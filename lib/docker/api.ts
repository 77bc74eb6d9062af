/**
 * A client of the Docker engine's HTTP API, for requests that are too frequent to start the docker client for each.
 */
import { parseJson } from "../system/json.ts";
import { retry } from "../system/poll.ts";
import { connectTo, type EngineConnection, type EngineStream, exchange } from "./connection.ts";
import type { EngineHost } from "./host.ts";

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

/**
 * A `catch` handler that turns an engine or registry error into undefined, for example in a preview without an engine.
 */
export function ignoreEngineError(error: unknown): undefined {
  if (!(error instanceof EngineError)) throw error;
}

/** A `catch` handler for an object that may have been removed. */
export function ignoreRemoved(error: unknown): undefined {
  if (!(error instanceof EngineError && error.status === 404)) throw error;
}

/** The options of `retry` with which work that is safe to repeat outlasts a brief outage of the engine. */
export const engineRetries = {
  isTransient: (error: unknown): boolean => error instanceof EngineError,
  timeout: 30_000,
  interval: 1000,
};

export interface EngineRequest {
  readonly method: "GET" | "HEAD" | "POST" | "PUT" | "DELETE";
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

export type EngineClient = Pick<HttpClient, "request" | "upgrade" | "apiVersion">;

const clients = new Map<string, EngineClient>();

/** The process has one client for each address. It connects at the first request. */
export function httpClient(address: EngineHost): EngineClient {
  const key = [address.host, address.certPath].join("\n");
  const client = clients.get(key) ?? new HttpClient(address);
  clients.set(key, client);
  return client;
}

const defaultTimeout = 30_000;

const maxAttempts = 6;

class HttpClient {
  readonly #address: EngineHost;
  #connection: EngineConnection | undefined;
  #version: string | undefined;
  #activeRequests = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(address: EngineHost) {
    this.#address = address;
  }

  /**
   * @returns the parsed JSON of the response; any other content as a buffer; for `HEAD`, the headers.
   * @throws EngineError when the engine refuses the request, cannot be reached or does not answer in time.
   */
  async request(request: EngineRequest): Promise<unknown> {
    const { found } = await retry(() => this.#send(request), {
      isTransient: (error) => isTransientImageError(request, error),
      attempts: maxAttempts,
      interval: (attempt) => attempt * 100,
    });
    return found;
  }

  /**
   * Sends a request that turns its connection into a stream. Throws like {@link request}.
   *
   * Source: https://docs.docker.com/reference/api/engine/version/v1.41/#tag/Container/operation/ContainerAttach
   */
  async upgrade(request: EngineRequest): Promise<EngineStream> {
    return (await this.#send(request, { connection: "Upgrade", upgrade: "tcp" })).stream!;
  }

  /** The N of the API version 1.N that is used with the engine. Throws like {@link request}. */
  async apiVersion(): Promise<number> {
    if (this.#version === undefined) await this.request({ method: "GET", path: "/version" });
    return Number(this.#version!.split(".")[1]);
  }

  /** @param upgradeHeaders the headers that request a stream. Default: no upgrade. */
  async #send(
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
      const response = await this.#withSlot(async (connection) => {
        const signal = AbortSignal.timeout(timeout);
        const version = (this.#version ??= await negotiateVersion(connection, signal));
        const options = { method, path: `/v${version}${path}`, signal, headers };
        return await exchange(connection, options, content, onData);
      });
      const { status, data, stream } = response;
      if (status >= 400 || (upgradeHeaders && stream === undefined)) {
        throw new EngineError(name, parseErrorMessage(data, status), status);
      }
      if (method === "HEAD") return { found: response.headers, stream };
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

  async #withSlot<T>(work: (connection: EngineConnection) => Promise<T>): Promise<T> {
    const connection = (this.#connection ??= connectTo(this.#address));
    while (this.#activeRequests >= connection.agent.maxSockets) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    this.#activeRequests++;
    try {
      return await work(connection);
    } finally {
      this.#activeRequests--;
      this.#waiting.shift()?.();
    }
  }
}

/** containerd's image store fails to list or inspect images while one is being removed, even by another client. */
function isTransientImageError({ method, path }: EngineRequest, error: unknown): boolean {
  const isRead = method === "GET" && path.startsWith("/images/");
  const halfRemoved =
    /code = NotFound|content digest \S+ not found|snapshot \S+ does not exist|consistency error/;
  return isRead && error instanceof EngineError && halfRemoved.test(error.reason);
}

/** Builds a query string: strings as they are, other values as JSON, which is the form of the engine's filters. */
export function query(parameters: Readonly<Record<string, unknown>>): string {
  const entries = Object.entries(parameters).map(([key, value]): [string, string] => [
    key,
    typeof value === "string" ? value : JSON.stringify(value),
  ]);
  return new URLSearchParams(entries).toString();
}

function parseErrorMessage(data: Buffer, status: number): string {
  const text = data.toString().trim();
  const { message } = (parseJson(text) ?? {}) as { readonly message?: string };
  return message ?? (text || `status ${status}`);
}

/**
 * The supported API versions 1.N: from that of Docker 20.10 to that of Docker 29.2. Newer engines still support
 * older versions, but not all of them: the first releases of Docker 29 refuse versions before 1.44
 * (https://docs.docker.com/engine/release-notes/29/).
 */
const [oldestApi, newestApi] = [41, 53];

/**
 * The newest API version that both sides support. Like the docker client, this function reads the engine's version from
 * a ping response (https://docs.docker.com/reference/api/engine/#versioned-api-and-sdk).
 */
export async function negotiateVersion(
  connection: EngineConnection,
  signal: AbortSignal,
): Promise<string> {
  const { status, headers } = await exchange(connection, { method: "GET", path: "/_ping", signal });
  if (status === 200 && headers["content-type"]?.startsWith("text/html")) {
    throw new Error("a web server answers there, with a page in HTML");
  }
  const minor = Number(/^1\.(\d+)$/.exec(String(headers["api-version"]))?.[1] ?? oldestApi);
  return `1.${Math.min(Math.max(minor, oldestApi), newestApi)}`;
}
