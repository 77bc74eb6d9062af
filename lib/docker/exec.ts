import { Duplex } from "node:stream";
import { engine, EngineError, upgrade } from "./api.ts";

/** Runs a command in a container and returns its standard output. The timeout applies to each API request. */
export async function execute(
  container: string,
  command: readonly string[],
  timeout = 10_000,
): Promise<string> {
  const { id, start } = await createExec(container, { Cmd: command }, timeout);
  const { stdout, stderr } = demultiplex((await engine(start)) as Buffer);
  const path = `/exec/${id}/json`;
  const { ExitCode: code } = (await engine({ method: "GET", path, timeout })) as {
    ExitCode: number | null;
  };
  if (code === 0) return stdout;
  const reason = (stderr || stdout).trim() || `exit code ${String(code)}`;
  throw new EngineError(`${command.join(" ")} in ${container}`, reason);
}

/**
 * Runs a program in a container as a stream: writes go to its standard input, reads come from its standard output.
 * The program's input ends with the stream, even if this process is killed. The stream fails if the program ends after
 * writing to standard error, and does not keep this process running.
 */
export async function containerStream(
  container: string,
  command: readonly string[],
  timeout = 10_000,
): Promise<Duplex> {
  const { start } = await createExec(container, { Cmd: command, AttachStdin: true }, timeout);
  const socket = await upgrade(start);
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
  let rest: Buffer = Buffer.alloc(0);
  let errorOutput = "";
  socket.on("data", (chunk: Buffer) => {
    const frames = splitFrames(Buffer.concat([rest, chunk]));
    rest = frames.rest;
    stream.push(frames.stdout);
    errorOutput += frames.stderr.toString();
  });
  socket.once("error", (error) => stream.destroy(error));
  socket.once("end", () => {
    if (errorOutput === "") stream.push(null);
    else stream.destroy(new Error(errorOutput.trim()));
  });
  socket.once("close", () => stream.push(null));
  return stream;
}

/** Creates an exec instance with its output attached. `start` is the request that starts the instance. */
async function createExec(
  container: string,
  execOptions: { readonly Cmd: readonly string[]; readonly AttachStdin?: boolean },
  timeout: number,
) {
  const path = `/containers/${container}/exec`;
  const post = { method: "POST", timeout } as const;
  const body = { ...execOptions, AttachStdout: true, AttachStderr: true };
  const { Id: id } = (await engine({ ...post, path, body })) as { readonly Id: string };
  return { id, start: { ...post, path: `/exec/${id}/start`, body: { Detach: false, Tty: false } } };
}

/** The last lines of a container's output; empty if there are none or the container does not exist. */
export async function containerLog(container: string, lines = 8): Promise<string> {
  const path = `/containers/${container}/logs?stdout=1&stderr=1&tail=${lines}`;
  try {
    const { stdout, stderr } = demultiplex((await engine({ method: "GET", path })) as Buffer);
    return (stdout + stderr).split("\n").filter(Boolean).join("\n");
  } catch (error) {
    if (error instanceof EngineError) return "";
    throw error;
  }
}

// The engine's format for the output of a program without a terminal: frames with a header of 8 bytes, of which the
// first is the stream's number and the last four are the frame's length.
// Source: https://docs.docker.com/reference/api/engine/version/v1.41/#tag/Container/operation/ContainerAttach

/** Separates the streams in complete frames. `rest` is an incomplete frame at the end. */
function splitFrames(bytes: Buffer) {
  const contents = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
  let offset = 0;
  while (offset + 8 <= bytes.length) {
    const end = offset + 8 + bytes.readUInt32BE(offset + 4);
    if (end > bytes.length) break;
    contents[bytes[offset] === 2 ? "stderr" : "stdout"].push(bytes.subarray(offset + 8, end));
    offset = end;
  }
  const [stdout, stderr] = [Buffer.concat(contents.stdout), Buffer.concat(contents.stderr)];
  return { stdout, stderr, rest: bytes.subarray(offset) };
}

/** Splits a command's complete output into its streams. Decoding comes last, since frames can split a character. */
export function demultiplex(output: Buffer): { stdout: string; stderr: string } {
  const { stdout, stderr } = splitFrames(output);
  return { stdout: stdout.toString(), stderr: stderr.toString() };
}
