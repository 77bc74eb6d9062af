/** Opens connections to an agent's RPC. An idle connection does not keep this process running. */
import { connect } from "node:net";
import type { Duplex } from "node:stream";
import type { Engine } from "../docker/engine.ts";
import { openTunnel } from "../docker/tunnel.ts";
import type { RpcOptions } from "./connection.ts";
import { SerfRpc } from "./rpc.ts";

/** Connects to an agent on this host, by its loopback port. */
export function connectToHostAgent(port: number): Duplex {
  return connect({ host: "127.0.0.1", port }).unref();
}

/** The timeout also applies to each step of connecting. */
type Options = Pick<RpcOptions, "timeout" | "signal">;

/**
 * Opens a connection to the agent in a container. The agent listens on the container's own loopback, so a program
 * in the container prints the token and forwards the bytes.
 *
 * @throws RpcError or ConnectionError when the agent does not answer, EngineError when the engine does not, or the
 * container does not run.
 */
export async function openInContainer(
  engine: Engine,
  container: string,
  options?: Options,
): Promise<SerfRpc> {
  return (await openWithFiles(engine, container, [], options)).rpc;
}

/**
 * Like {@link openInContainer}, but also reads files in the same exec: a second exec would take longer than all the
 * requests.
 *
 * @param paths of files, or of folders with files. Paths that do not exist are skipped.
 * @returns also the files' contents by path; empty for a file that could not be read.
 */
export async function openWithFiles(
  engine: Engine,
  container: string,
  paths: readonly string[],
  options: Options = {},
): Promise<{ rpc: SerfRpc; files: ReadonlyMap<string, string> }> {
  const { stream, head } = await openTunnel(engine, container, ["rpc", ...paths], options.timeout);
  const [, token] = /^token (.*)$/m.exec(head) ?? [];
  const files = [...head.matchAll(/^file (\S*) (.*)$/gm)].map(
    ([, content = "", path = ""]) => [path, Buffer.from(content, "base64").toString()] as const,
  );
  const rpc = await SerfRpc.open(stream, { ...options, name: container, token });
  return { rpc, files: new Map(files) };
}

/** Reads a file in the container of a running agent, whose image may have no `cat`. Undefined if there is no such file. */
export async function readAgentFile(
  engine: Engine,
  container: string,
  path: string,
  timeout?: number,
): Promise<string | undefined> {
  const { rpc, files } = await openWithFiles(engine, container, [path], { timeout });
  await rpc.close();
  return files.get(path);
}
