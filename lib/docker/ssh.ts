import { type ChildProcess, spawn } from "node:child_process";
import { lstatSync, mkdirSync } from "node:fs";
import type { Socket } from "node:net";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { Duplex } from "node:stream";
import type { EngineAddress } from "./host.ts";

/**
 * Connects to the engine as the docker client does, with `ssh` and the user's own SSH settings
 * (https://github.com/docker/cli/blob/v28.5.2/cli/connhelper/connhelper.go). Unlike the client, all programs of a
 * run share one SSH connection: establishing one takes up to a second of processor time, and the engine closes an
 * HTTP stream after each command in a container.
 */
export function connectBySsh(address: SshAddress): Duplex {
  return childStream("ssh", ["-T", ...sharing(), ...sshCommand(address)]);
}

type SshAddress = Extract<EngineAddress, { kind: "ssh" }>;

export function sshCommand({ hostname, user, port, socket }: SshAddress): string[] {
  const login = user === undefined ? [] : ["-l", user];
  const place = port === undefined ? [] : ["-p", String(port)];
  const engine = socket === undefined ? [] : [`--host=unix://${socket}`];
  return [...login, ...place, "--", hostname, "docker", ...engine, "system", "dial-stdio"];
}

function sharing(): string[] {
  // OpenSSH for Windows cannot share connections.
  if (process.platform === "win32") return [];
  const { uid } = userInfo();
  const folder = controlFolder(uid, tmpdir());
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  // If others could create a socket there, they could impersonate the server.
  const found = lstatSync(folder);
  if (!found.isDirectory() || found.uid !== uid || (found.mode & 0o077) !== 0) return [];
  // An idle connection stays open for the next program.
  const options = ["ControlMaster=auto", `ControlPath=${join(folder, "%C")}`, "ControlPersist=15s"];
  return options.flatMap((option) => ["-o", option]);
}

/** The folder for the sockets of shared connections. */
export function controlFolder(uid: number, temporary: string): string {
  const folder = join(temporary, `serf-ssh-${uid}`);
  // macOS allows 103 characters for a socket's path, fewer than Linux; ssh uses 41 of them for the connection's name, and
  // 17 more while it creates the socket.
  return folder.length <= 103 - 41 - 17 ? folder : `/tmp/serf-ssh-${uid}`;
}

/** A program as a stream, which fails with its standard error. Destroying the stream kills the program. */
export function childStream(file: string, args: readonly string[]): Duplex {
  // A separate process group, so that Ctrl-C at the terminal does not kill the program before this process ends it.
  const child = spawn(file, [...args], { detached: true, windowsHide: true });
  const stream = new Duplex({
    // Output is pushed as it arrives.
    read: () => undefined,
    // A broken pipe is less informative than the program's exit, which follows.
    write: (chunk, _, done) => void child.stdin.write(chunk, () => done()),
    final: (done) => void child.stdin.end(done),
    destroy: (error, done) => {
      endGroup(child);
      done(error);
    },
  });
  let complaint = "";
  child.stdin.on("error", () => undefined);
  child.stdout.on("data", (data) => stream.push(data));
  child.stderr.on("data", (text: Buffer) => (complaint += text.toString()));
  child.once("error", (error) => stream.destroy(error));
  // Not at the end of the output: the exit status is known only after the program has exited.
  child.once("close", (code, signal) => {
    if (code === 0) stream.push(null);
    else {
      stream.destroy(new Error(complaint.trim() || `${file} ended with ${code ?? signal ?? ""}`));
    }
  });
  // Node.js types the pipes as streams, but they are sockets.
  const parts = [child, child.stdin, child.stdout, child.stderr] as unknown as Socket[];
  // What an HTTP agent calls of a socket to keep its connection, or to let this process exit meanwhile.
  return Object.assign(stream, {
    ref: () => parts.forEach((part) => part.ref()),
    unref: () => parts.forEach((part) => part.unref()),
    setKeepAlive: () => stream,
    setNoDelay: () => stream,
    setTimeout: () => stream,
  });
}

/** Kills a program and all processes that it started: ssh would wait half a minute for a silent server. */
function endGroup({ pid, exitCode, signalCode }: ChildProcess): void {
  if (pid === undefined || exitCode !== null || signalCode !== null) return;
  try {
    process.kill(-pid);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
