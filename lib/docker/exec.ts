import { Duplex } from "node:stream";
import { finished } from "node:stream/promises";
import { isDeepStrictEqual } from "node:util";
import { onOneLine } from "../output/printable.ts";
import { EngineError, ignoreRemoved } from "./api.ts";
import type { Engine } from "./engine.ts";
import { frameReader, type Streams } from "./frames.ts";

/**
 * Runs a command in a container and returns its standard output. The timeout applies to each API request.
 *
 * @param maxBytes how much of the end of each stream is kept. Default: everything.
 */
export async function execute(
  engine: Engine,
  container: string,
  command: readonly string[],
  timeout = 10_000,
  maxBytes = Infinity,
): Promise<string> {
  const { id, start } = await createExec(engine, container, { Cmd: command }, timeout);
  const output = outputCollector(maxBytes);
  await engine.client.request({ ...start, onData: output.add });
  return await resultOf(engine, id, `${command.join(" ")} in ${container}`, output.text(), timeout);
}

/** Milliseconds for a program to end after its input has. */
const stopTime = 10_000;

/**
 * Runs a program that stops when its input ends, which is at the timeout, or when this process is killed. Docker itself
 * cannot stop a command.
 *
 * @throws EngineError with the end of its output if it fails in time.
 */
export async function executeUntil(
  engine: Engine,
  container: string,
  program: Pick<ExecOptions, "Cmd" | "Env">,
  timeout: number,
): Promise<"succeeded" | "stopped" | "running"> {
  const what = `${program.Cmd.join(" ")} in ${container}`;
  const options = { ...program, AttachStdin: true };
  const { id, start } = await createExec(engine, container, options, stopTime);
  const output = outputCollector(2 ** 16);
  const socket = (await engine.client.upgrade(start)).on("data", output.add);
  const ended = finished(socket, { writable: false }).catch((error: unknown) => {
    throw new EngineError(what, (error as Error).message);
  });
  const endsWithin = (time: number) => {
    const { promise, resolve }: PromiseWithResolvers<boolean> = Promise.withResolvers();
    const timer = setTimeout(resolve, time, false);
    return Promise.race([ended.then(() => true), promise]).finally(() => clearTimeout(timer));
  };
  try {
    if (!(await endsWithin(timeout))) {
      socket.end();
      return (await endsWithin(stopTime)) ? "stopped" : "running";
    }
    await resultOf(engine, id, what, output.text(), stopTime);
    return "succeeded";
  } finally {
    socket.destroy();
  }
}

async function resultOf(
  engine: Engine,
  id: string,
  what: string,
  { stdout, stderr }: Streams<string>,
  timeout: number,
): Promise<string> {
  const path = `/exec/${id}/json`;
  const { ExitCode: code } = (await engine.client.request({ method: "GET", path, timeout })) as {
    ExitCode: number | null;
  };
  if (code === 0) return stdout;
  const reason = (stderr || stdout).trim() || `exit code ${String(code)}`;
  throw new EngineError(what, reason);
}

/** Whether a command that {@link execute} has started in a container, also in another process, is still running. */
export async function isExecuting(
  engine: Engine,
  container: string,
  command: readonly string[],
): Promise<boolean> {
  const get = (path: string) => engine.client.request({ method: "GET", path });
  const { ExecIDs } = (await get(`/containers/${container}/json`)) as { ExecIDs?: string[] | null };
  for (const id of ExecIDs ?? []) {
    const exec = (await get(`/exec/${id}/json`).catch(ignoreRemoved)) as InspectedExec | undefined;
    const { entrypoint, arguments: args = [] } = exec?.ProcessConfig ?? {};
    if (exec?.Running && isDeepStrictEqual([entrypoint, ...args], command)) return true;
  }
  return false;
}

interface InspectedExec {
  readonly Running: boolean;
  readonly ProcessConfig: { readonly entrypoint: string; readonly arguments?: readonly string[] };
}

/** Keeps the last bytes of each stream. */
function outputCollector(maxBytes: number) {
  const readFrames = frameReader();
  const append = (kept: Buffer, more: Buffer) => Buffer.concat([kept, more]).subarray(-maxBytes);
  let [stdout, stderr] = [Buffer.alloc(0), Buffer.alloc(0)];
  const add = (chunk: Buffer) => {
    const frames = readFrames(chunk);
    [stdout, stderr] = [append(stdout, frames.stdout), append(stderr, frames.stderr)];
  };
  return { add, text: () => ({ stdout: stdout.toString(), stderr: stderr.toString() }) };
}

/**
 * Runs a program in a container as a stream: writes go to its standard input, reads come from its standard output.
 * The program's input ends with the stream, even if this process is killed. The stream fails if the program ends after
 * writing to standard error, and does not keep this process running.
 */
export async function containerStream(
  engine: Engine,
  container: string,
  command: readonly string[],
  timeout = 10_000,
): Promise<Duplex> {
  const options = { Cmd: command, AttachStdin: true };
  const { start } = await createExec(engine, container, options, timeout);
  const socket = await engine.client.upgrade(start);
  socket.unref();
  const stream = new Duplex({
    // Output is pushed as it arrives.
    read: () => undefined,
    write: (chunk, _, done) => void socket.write(chunk, done),
    final: (done) => void socket.end(done),
    destroy: (error, done) => {
      socket.destroy();
      done(error);
    },
  });
  const readFrames = frameReader();
  let errorOutput = "";
  socket.on("data", (chunk: Buffer) => {
    const frames = readFrames(chunk);
    stream.push(frames.stdout);
    errorOutput += frames.stderr.toString();
  });
  socket.once("error", (error) => stream.destroy(error));
  socket.once("end", () => {
    if (errorOutput === "") stream.push(null);
    else stream.destroy(new Error(onOneLine(errorOutput.trim())));
  });
  socket.once("close", () => stream.push(null));
  return stream;
}

interface ExecOptions {
  readonly Cmd: readonly string[];
  readonly Env?: readonly string[];
  readonly AttachStdin?: boolean;
}

/** Creates an exec instance with its output attached. `start` is the request that starts the instance. */
async function createExec(
  engine: Engine,
  container: string,
  execOptions: ExecOptions,
  timeout: number,
) {
  const path = `/containers/${container}/exec`;
  const post = { method: "POST", timeout } as const;
  const body = { ...execOptions, AttachStdout: true, AttachStderr: true };
  const { Id: id } = (await engine.client.request({ ...post, path, body })) as {
    readonly Id: string;
  };
  return { id, start: { ...post, path: `/exec/${id}/start`, body: { Detach: false, Tty: false } } };
}
