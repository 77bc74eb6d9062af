import { type ChildProcess, spawn } from "node:child_process";
import { lstatSync, mkdirSync } from "node:fs";
import type { Socket } from "node:net";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { Duplex } from "node:stream";
import { run } from "../system/run.ts";
import { shellQuote } from "../system/shellQuote.ts";
import type { EngineAddress } from "./host.ts";

/**
 * Connects to the engine as the docker client does, with `ssh` and the user's own SSH settings
 * (https://github.com/docker/cli/blob/v28.5.2/cli/connhelper/connhelper.go). Unlike the client, all processes of a
 * run share one SSH connection: establishing one takes up to a second of CPU time, and the engine closes an
 * HTTP stream after each command in a container.
 */
export function connectBySsh(address: SshAddress): Duplex {
  return childStream("ssh", ["-T", ...multiplexingOptions(), ...sshCommand(address)]);
}

export type SshAddress = Extract<EngineAddress, { kind: "ssh" }>;

export function sshCommand(address: SshAddress): string[] {
  const engine = address.socket === undefined ? [] : [`--host=unix://${address.socket}`];
  return [...destination(address), "docker", ...engine, "system", "dial-stdio"];
}

/** Runs a program on the engine's host over the same connection, as {@link run} does here. */
export function runBySsh(address: SshAddress, command: readonly string[]): Promise<string> {
  const args = [...multiplexingOptions(), ...destination(address), ...command.map(shellQuote)];
  return run("ssh", ["-T", ...args], { input: "" });
}

function destination({ hostname, user, port }: SshAddress): string[] {
  const userArgs = user === undefined ? [] : ["-l", user];
  const portArgs = port === undefined ? [] : ["-p", String(port)];
  return [...userArgs, ...portArgs, "--", hostname];
}

function multiplexingOptions(): string[] {
  const { uid } = userInfo();
  const folder = controlFolder(uid, tmpdir());
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  // If others could create a socket there, they could impersonate the server.
  const stats = lstatSync(folder);
  if (!stats.isDirectory() || stats.uid !== uid || (stats.mode & 0o077) !== 0) return [];
  // An idle connection stays open for the next process.
  const options = ["ControlMaster=auto", `ControlPath=${join(folder, "%C")}`, "ControlPersist=15s"];
  return options.flatMap((option) => ["-o", option]);
}

/** The folder for the sockets of shared connections. */
export function controlFolder(uid: number, temporary: string): string {
  const folder = join(temporary, `serf-ssh-${uid}`);
  // macOS allows 103 characters for a socket's path, fewer than Linux; ssh uses 41 of them for the connection's name,
  // and 17 more while it creates the socket.
  return folder.length <= 103 - 41 - 17 ? folder : `/tmp/serf-ssh-${uid}`;
}

/**
 * Wraps a child process in a stream. The stream fails with the standard error of the process, and destroying the stream
 * kills the process.
 */
export function childStream(file: string, args: readonly string[]): Duplex {
  // A separate process group, so that Ctrl-C at the terminal does not kill the child before this process stops it.
  const child = spawn(file, [...args], { detached: true });
  const stream = new Duplex({
    // Output is pushed as it arrives.
    read: () => undefined,
    // A broken pipe is less informative than the program's exit, which follows.
    write: (chunk, _, done) => void child.stdin.write(chunk, () => done()),
    final: (done) => void child.stdin.end(done),
    destroy: (error, done) => {
      killProcessGroup(child);
      done(error);
    },
  });
  // The engine closes a connection that has been idle for minutes. A half-open stream would stay in the HTTP agent's
  // pool, and swallow the next request.
  stream.once("end", () => stream.destroy());
  let errorOutput = "";
  child.stdin.on("error", () => undefined);
  child.stdout.on("data", (data) => stream.push(data));
  child.stderr.on("data", (text: Buffer) => (errorOutput += text.toString()));
  child.once("error", (error) => stream.destroy(error));
  // Not at the end of the output: the exit status is known only after the program has exited.
  child.once("close", (code, signal) => {
    if (code === 0) stream.push(null);
    else {
      stream.destroy(new Error(errorOutput.trim() || `${file} ended with ${code ?? signal ?? ""}`));
    }
  });
  // Node.js types the pipes as streams, but they are sockets.
  const handles = [child, child.stdin, child.stdout, child.stderr] as unknown as Socket[];
  // The socket methods that an HTTP agent calls to keep a connection alive without keeping this process running.
  return Object.assign(stream, {
    ref: () => handles.forEach((handle) => handle.ref()),
    unref: () => handles.forEach((handle) => handle.unref()),
    setKeepAlive: () => stream,
    setNoDelay: () => stream,
    setTimeout: () => stream,
  });
}

/** Kills a child process and its descendants: ssh would wait half a minute for an unresponsive server. */
function killProcessGroup({ pid, exitCode, signalCode }: ChildProcess): void {
  if (pid === undefined || exitCode !== null || signalCode !== null) return;
  try {
    process.kill(-pid);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
