/** Runs Pulumi in the user's terminal. */
import type { ChildProcess } from "node:child_process";
import { constants } from "node:os";
import { printNote } from "../../lib/output/printable.ts";
import { destroyCommands } from "../../lib/pulumi/pulumiCommand.ts";
import { foreground } from "../../lib/system/foreground.mjs";
import { poll } from "../../lib/system/poll.ts";
import { concurrencyGroup, taggingArguments } from "../backend/jobTag.ts";
import { findEndedRun, recordKilledRun, releaseLeftLock } from "../stack/recovery.ts";
import { withConfigCopy } from "../backend/salt.ts";
import { forBackend } from "../backend/runPulumi.ts";
import { parseArguments } from "./arguments.ts";
import type { Write } from "./diagnosticsLast.ts";

export type PulumiOutput = Pick<
  NonNullable<Parameters<typeof foreground>[2]>,
  "stdio" | "started" | "signalled"
>;

/** One process of Pulumi that has ended. */
interface Run {
  readonly code: number;
  readonly pid: number;
  /** The end of its standard error. */
  readonly errors: string;
  /** Whether this process was asked to end meanwhile. */
  readonly wasSignalled: boolean;
}

/** The commands that lock a stack and change its resources. */
const updateCommands = ["up", "update", "refresh", ...destroyCommands];

/** Returns Pulumi's exit code, which is never 0 for an update after which the user does not want the command to go on. */
export async function pulumi(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  output: PulumiOutput = defaultOutput(),
): Promise<number> {
  const { group, stack } = parseArguments(args);
  const attempt = () =>
    whenAccountIsFree(() => withStackFile(args, env, (all) => runOnce(all, env, output)));
  if (!updateCommands.includes(group)) return (await attempt()).code;
  const { code, wasSignalled } = await (stack ? mindingLocks(stack, env, attempt) : attempt());
  if (code !== 0 || !wasSignalled) return code;
  printNote(
    "error: Pulumi was interrupted, and may have skipped resources. Run the command again.",
  );
  return 1;
}

/** Repeats an update that fails on the lock of an ended run, and sees to the lock that it may leave itself. */
async function mindingLocks(
  stack: string,
  env: NodeJS.ProcessEnv,
  attempt: () => Promise<Run>,
): Promise<Run> {
  // Before the attempt, which replaces the tag of the previous job.
  const ended = await findEndedRun(stack, env);
  let run = await attempt();
  if (ended && !run.wasSignalled && (await releaseLeftLock(stack, env, ended, run.errors)))
    run = await attempt();
  // Pulumi handles signals only while it works on resources. Just before and after, a signal kills it with the stack locked.
  if (run.code === 128 + constants.signals.SIGINT) await recordKilledRun(stack, env, run.pid);
  return run;
}

/** An individual account of Pulumi Cloud runs one update at a time across all stacks, and rejects others before they begin. */
function whenAccountIsFree(attempt: () => Promise<Run>): Promise<Run> {
  return poll(attempt, {
    until: ({ code, errors, wasSignalled }) =>
      code === 0 || wasSignalled || !errors.includes("do not support concurrent updates"),
    between: () => printNote("Waiting for that update, for at most 30 minutes."),
    interval: 15_000,
    timeout: 30 * 60_000,
  });
}

/** Gives Pulumi a copy of the stack's file, if it would only add its salt to the file. */
function withStackFile(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  run: (args: readonly string[]) => Promise<Run>,
): Promise<Run> {
  const { group, stack, "config-file": otherFile, cwd, config } = parseArguments(args);
  // `--config` saves a setting, which a copy would lose.
  const usesStackFile = stack !== undefined && (otherFile ?? cwd ?? config) === undefined;
  return usesStackFile && ["preview", ...updateCommands].includes(group)
    ? withConfigCopy(stack, env, (copy) => run([...args, ...copy]))
    : run(args);
}

async function runOnce(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  output: PulumiOutput,
): Promise<Run> {
  const run = { pid: 0, errors: "", wasSignalled: false };
  const started = (child: ChildProcess) => {
    run.pid = child.pid!;
    child.stderr?.on("data", (text: Buffer) => {
      run.errors = (run.errors + text.toString()).slice(-10_000);
    });
    output.started?.(child);
  };
  const signalled = (signal: NodeJS.Signals) => {
    run.wasSignalled = true;
    return output.signalled?.(signal);
  };
  // In a session of its own, Pulumi survives the terminal. An editor needs the terminal's session.
  const options = { ...output, env, detached: !args.includes("edit"), started, signalled };
  const allArgs = forBackend(args, env);
  const { group, stack = "" } = parseArguments(allArgs);
  const code = await (updateCommands.includes(group) && concurrencyGroup(env) !== undefined
    ? foreground("sh", taggingArguments(stack, allArgs, env), options)
    : foreground("pulumi", allArgs, options));
  return { ...run, code };
}

/**
 * Without a terminal, the output passes through this process. The reader, for example `head`, may close the pipe early,
 * which would kill Pulumi in the middle of a change and leave its child processes running. Errors always do, to be read.
 *
 * @param write gets what passes through. Default: standard output does.
 */
export function defaultOutput(write?: Write): PulumiOutput {
  return {
    stdio: ["inherit", process.stdout.isTTY ? "inherit" : "pipe", "pipe"],
    started: passingOn(write),
  };
}

/** Reads those of Pulumi's output streams that are piped. */
export function passingOn(write?: Write): (child: ChildProcess) => void {
  return ({ stdout, stderr }) => {
    if (write) stdout?.setEncoding("utf8").on("data", write);
    else stdout?.on("data", (text: Buffer) => process.stdout.write(text));
    stderr?.on("data", (text: Buffer) => process.stderr.write(text));
  };
}

/** Writes data to Pulumi's standard input. Pulumi inherits the output streams. */
export function withInput(text: Buffer): PulumiOutput {
  return {
    stdio: ["pipe", "inherit", "inherit"],
    started: ({ stdin }) => {
      // Pulumi may exit with an error before it reads its input.
      stdin!.once("error", () => undefined);
      stdin!.end(text);
    },
  };
}
