import { execFile, type ExecFileException } from "node:child_process";
import { basename } from "node:path";
import { promisify } from "node:util";
import { interrupted } from "./run.ts";

/** Milliseconds that a contender's command may take. */
export const commandTimeout = 600_000;

/** The result of a contender's command. */
interface Work {
  /** CPU seconds, user and system, of the command and all its descendants. */
  readonly cpu: number;
  /** Standard output and error. */
  readonly output: string;
}

/** A command has failed. The message has only the end of its output. */
export class ChildError extends Error {
  readonly output: string;

  constructor(summary: string, output: string) {
    super(`${summary}:\n${output.slice(-2000)}`);
    this.output = output;
  }
}

/** The shell only reports the CPU times of its children, and waits for them when it is terminated. */
const accounting = 'trap : TERM; "$@" 2>&1; code=$?; echo; times; exit $code';

/**
 * Runs a contender's command and waits until it exits, at most {@link commandTimeout}.
 *
 * @throws ChildError when it fails, times out or the run is interrupted.
 */
export async function runChild(
  command: readonly string[],
  { cwd, env }: { readonly cwd?: string; readonly env?: NodeJS.ProcessEnv } = {},
): Promise<Work> {
  interrupted.throwIfAborted();
  // `timeout` terminates all processes of the command, also when it is itself terminated, and kills them after 30 s.
  const shell = ["--kill-after=30", String(commandTimeout / 1000), "sh", "-c", accounting, "sh"];
  const options = { cwd, env, maxBuffer: 64 * 2 ** 20 };
  const running = promisify(execFile)("timeout", [...shell, ...command], options);
  const end = () => running.child.kill();
  interrupted.addEventListener("abort", end);
  try {
    return workIn((await running).stdout);
  } catch (error) {
    const { code, signal, stdout = "" } = error as ExecFileException;
    const isLate = code === 124 || signal === "SIGKILL";
    const reason = isLate ? "did not end in time" : `exited with ${String(code)}`;
    // Without paths, because failures are published with the results.
    const program = basename(command[0]!);
    throw new ChildError(`${program} ${reason}`, workIn(stdout).output);
  } finally {
    interrupted.removeEventListener("abort", end);
  }
}

/**
 * Separates the output from that of the shell's `times`, which ends it: its own user and system times on the first line, its
 * children's on the second, for example `0m1.25s 0m0.40s`.
 */
export function workIn(stdout: string): Work {
  const [output = "", times = ""] = stdout.split(/\n(?=(?:\d+m[\d.]+s \d+m[\d.]+s\n){2}$)/);
  const [, children = ""] = times.split("\n");
  const cpu = [...children.matchAll(/(\d+)m([\d.]+)s/g)].reduce(
    (sum, [, minutes, seconds]) => sum + Number(minutes) * 60 + Number(seconds),
    0,
  );
  return { cpu, output };
}
