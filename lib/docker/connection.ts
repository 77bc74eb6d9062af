import { existsSync, readFileSync } from "node:fs";
import type { Agent as HttpAgent, IncomingMessage, RequestOptions } from "node:http";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { UserError } from "../system/errors.ts";
import { type EngineHost, parseEngineHost } from "./host.ts";
import { connectBySsh } from "./ssh.ts";

// An import statement would evaluate all exports of the module, including the client for `fetch`, which takes
// longer to load than a request to the engine takes.
const { Agent, request } = process.getBuiltinModule("node:http");

/** What all requests to an engine have in common. */
export interface EngineConnection extends RequestOptions {
  /** Its `maxSockets` is how many requests may be in progress at once. */
  readonly agent: HttpAgent;
  /** Precedes the path of each request. Default: empty. */
  readonly path?: string;
}

/** An SSH server with default settings starts refusing connections when ten are being established. */
const maxSshConnections = 4;

const agent = new Agent({ keepAlive: true });

/** @throws UserError if a file for TLS is missing. */
export function connectTo({ host, certPath }: EngineHost): EngineConnection {
  const address = parseEngineHost(host)!;
  if (address.kind === "unix") return { agent, socketPath: address.path };
  if (address.kind === "ssh") {
    const sshAgent = new Agent({ keepAlive: true, maxSockets: maxSshConnections });
    sshAgent.createConnection = () => connectBySsh(address);
    return { agent: sshAgent, host: "docker" };
  }
  const endpoint = { host: address.hostname, port: address.port, path: address.base };
  if (certPath === undefined) return { ...endpoint, agent };
  return { ...endpoint, agent: tlsAgent(certPath), protocol: "https:" };
}

function tlsAgent(certPath: string): HttpAgent {
  // Unlike the docker client, Pulumi's provider cannot do without a certificate of its own.
  const files = ["ca.pem", "cert.pem", "key.pem"];
  const missing = files.filter((name) => !existsSync(join(certPath, name)));
  if (missing.length > 0) {
    const advice = missing.includes("ca.pem")
      ? ""
      : "; if the engine asks for no certificate, any will do: `openssl req -x509 -newkey rsa:2048 -nodes -days 3650 " +
        `-subj /CN=client -keyout ${join(certPath, "key.pem")} -out ${join(certPath, "cert.pem")}\``;
    throw new UserError(
      `TLS needs ca.pem, cert.pem and key.pem in ${certPath}, which lacks ${missing.join(" and ")}${advice}`,
    );
  }
  const [ca, cert, key] = files.map((name) => readFileSync(join(certPath, name)));
  const https = process.getBuiltinModule("node:https");
  return new https.Agent({ keepAlive: true, ca, cert, key });
}

/** A connection that has become the input and output of a program in a container. */
export type EngineStream = Duplex & { readonly unref: () => unknown };

export interface Answer {
  readonly status: number;
  readonly headers: IncomingMessage["headers"];
  readonly data: Buffer;
  /** The connection, if the request has turned it into a stream. */
  readonly stream?: EngineStream;
}

/**
 * Sends one request, with `content` as its body, and reads the response.
 *
 * @param onData receives the body of a successful response, instead of `data`.
 */
export function exchange(
  connection: EngineConnection,
  options: RequestOptions,
  content?: Buffer,
  onData?: (chunk: Buffer) => void,
): Promise<Answer> {
  const path = `${connection.path ?? ""}${options.path ?? ""}`;
  return new Promise((resolve, reject) => {
    const outgoing = request({ ...connection, ...options, path }, (response) => {
      const { statusCode: status = 0, headers } = response;
      const chunks: Buffer[] = [];
      const collect = (chunk: Buffer) => void chunks.push(chunk);
      response
        .on("data", status < 400 && onData ? onData : collect)
        .once("end", () => resolve({ status, headers, data: Buffer.concat(chunks) }))
        .once("error", reject);
    });
    outgoing.once("upgrade", ({ statusCode: status = 0, headers }, stream, data) => {
      stream.unshift(data);
      resolve({ status, headers, data, stream });
    });
    outgoing.once("error", reject);
    outgoing.end(content);
  });
}
