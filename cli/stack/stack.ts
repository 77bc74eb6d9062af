/** Calls Pulumi for the commands. */
import type { ChildProcess } from "node:child_process";
import { constants, hostname } from "node:os";
import { hasOrganizations } from "../../lib/pulumi/backend.ts";
import { foreground } from "../../lib/system/foreground.mjs";
import { inOrganization } from "../../lib/pulumi/organization.ts";
import { destroyCommands } from "../../lib/pulumi/pulumiCommand.ts";
import { poll, retry } from "../../lib/system/poll.ts";
import { printNote } from "../../lib/output/printable.ts";
import { CommandError, run, type RunOptions } from "../../lib/system/run.ts";
import { concurrencyGroup, taggingArguments } from "./jobTag.ts";
import { parseArguments } from "./pulumiArguments.ts";
import { withConfigCopy } from "./salt.ts";
import { removeEmptyAttributes } from "./stateFiles.ts";

export type PulumiOutput = Pick<
  NonNullable<Parameters<typeof foreground>[2]>,
  "stdio" | "started" | "signalled"
>;

/** An individual account of Pulumi Cloud runs one update at a time across all stacks, and rejects others before they begin. */
const busyAccount = "do not support concurrent updates";

/** Runs Pulumi in the user's terminal, and returns its exit code, which is never 0 for a change that was interrupted. */
export async function pulumi(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  output: PulumiOutput = defaultOutput(),
): Promise<number> {
  const interruption = new AbortController();
  const signalled = (signal: NodeJS.Signals) => {
    interruption.abort();
    return output.signalled?.(signal);
  };
  let pid: number | undefined;
  let isAccountBusy = false;
  const started = (child: ChildProcess) => {
    pid = child.pid;
    isAccountBusy = false;
    child.stderr?.on("data", (text: Buffer) => (isAccountBusy ||= text.includes(busyAccount)));
    output.started?.(child);
  };
  // In a session of its own, Pulumi survives the terminal. An editor needs the terminal's session.
  const options = { ...output, env, detached: !args.includes("edit"), started, signalled };
  const { group, stack, "config-file": otherFile, cwd, config } = parseArguments(args);
  const isUpdate = ["up", "update", "refresh", ...destroyCommands].includes(group);
  // `--config` saves a setting, which a copy would lose.
  const usesStackFile = stack !== undefined && (otherFile ?? cwd ?? config) === undefined;
  const takesCopy = usesStackFile && (isUpdate || group === "preview");
  const run = (more: readonly string[]) => {
    const allArgs = forBackend([...args, ...more], env);
    return isUpdate && concurrencyGroup(env) !== undefined
      ? foreground("sh", taggingArguments(allArgs, env), options)
      : foreground("pulumi", allArgs, options);
  };
  const code = await poll(() => (takesCopy ? withConfigCopy(stack, env, run) : run([])), {
    until: (code) => code === 0 || !isAccountBusy || interruption.signal.aborted,
    between: () => printNote("Waiting for that update, for at most 30 minutes."),
    interval: 15_000,
    timeout: 30 * 60_000,
  });
  if (!isUpdate || !interruption.signal.aborted) return code;
  // Pulumi handles signals only while it works on resources. Just before and after, a signal kills it with the stack locked.
  const mayBeLocked = stack && code === 128 + constants.signals.SIGINT && !hasOrganizations(env);
  if (mayBeLocked && (await isLockedBy(hostname(), pid!, stack, env)))
    await runPulumi(["cancel", "--yes", "--stack", stack], env);
  if (code !== 0) return code;
  // If Pulumi is interrupted while it deletes resources, it skips the remaining ones and reports success.
  printNote(
    "error: Pulumi was interrupted, and may have skipped resources. Run the command again.",
  );
  return 1;
}

/**
 * Whether this process alone has locked the stack, in a backend other than Pulumi Cloud. No command lists the locks, but
 * the error of one that needs the lock does. Renaming a stack to its own name always fails.
 * Source: `renameStack` and `checkForLock` in https://github.com/pulumi/pulumi/tree/v3.281.0/pkg/backend/diy
 */
export async function isLockedBy(
  host: string,
  pid: number,
  stack: string,
  env: NodeJS.ProcessEnv,
): Promise<boolean> {
  const args = ["stack", "rename", stack, "--stack", stack];
  const reason = await runPulumi(args, env).catch((error: unknown) => {
    if (failedWith(error, /locked by|already exists/)) return reasonIn(error);
    throw error;
  });
  return reason.includes("locked by 1 lock") && reason.includes(`@${host} (pid ${pid})`);
}

/**
 * A new stack is previewed in a scratch backend, which has no organizations. `PULUMI_DEFAULT_ORGANIZATION` would be simpler, but an
 * older Pulumi ignores it without a word.
 */
function forBackend(args: readonly string[], env: NodeJS.ProcessEnv): readonly string[] {
  return hasOrganizations(env) ? inOrganization(args) : args;
}

/**
 * Without a terminal, the output passes through this process. The reader, for example `head`, may close the pipe early,
 * which would kill Pulumi in the middle of a change and leave its child processes running.
 */
export function defaultOutput(): PulumiOutput {
  const via = ({ isTTY }: NodeJS.WriteStream) => (isTTY ? "inherit" : "pipe");
  return {
    stdio: ["inherit", via(process.stdout), via(process.stderr)],
    started: ({ stdout, stderr }) => {
      stdout?.on("data", (text: Buffer) => process.stdout.write(text));
      stderr?.on("data", (text: Buffer) => process.stderr.write(text));
    },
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

export async function deploy(
  command: "up" | "destroy" | "refresh",
  stack: string,
  env: NodeJS.ProcessEnv,
  ...options: readonly string[]
): Promise<number> {
  return await pulumi(deployArguments(command, stack, env, options), env);
}

export function deployArguments(
  command: string,
  stack: string,
  env: NodeJS.ProcessEnv,
  options: readonly string[],
): string[] {
  const flags = ["--yes", "--skip-preview", "--suppress-outputs", ...options];
  return [command, ...flags, ...parallelism(env), "--stack", stack];
}

/**
 * Raises the number of resources that Pulumi works on at once, by default 4 per core: most of the time it
 * waits for the engine, or a few seconds for an agent to leave. The user may have set another number, or
 * engineOfStack.ts for an engine behind SSH.
 */
export function parallelism(env: NodeJS.ProcessEnv): string[] {
  return env["PULUMI_PARALLEL"] ? [] : ["--parallel", "32"];
}

/** The fields used here of an entry of `pulumi stack history --json`. */
interface Update {
  readonly kind: string;
  readonly result: string;
  readonly environment?: Readonly<Record<string, string>> | null;
}

/** The stack's latest updates, the newest first. */
export async function readHistory(stack: string, env: NodeJS.ProcessEnv): Promise<Update[]> {
  const args = ["stack", "history", "--json", "--page-size=50", "--stack", stack];
  return JSON.parse(await runPulumi(args, env)) as Update[];
}

export function isNoStack(error: unknown): boolean {
  return failedWith(error, /no stack named .* found/);
}

/** Whether Pulumi failed with a matching message. */
export function failedWith(error: unknown, message: RegExp): boolean {
  return error instanceof CommandError && message.test(error.stderr);
}

/** Runs Pulumi and returns its output. Errors are a {@link CommandError}. */
export async function runPulumi(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  { input, timeout = 60_000 }: Pick<RunOptions, "input" | "timeout"> = {},
): Promise<string> {
  const allArgs = [...forBackend(args, env), "--non-interactive"];
  let failures = 0;
  return await retry(() => run("pulumi", allArgs, { timeout, env, input }), {
    isTransient: async (error) =>
      failedWith(error, unreadableStateError) &&
      (++failures < maxAttempts || (await removeEmptyAttributes(env))),
    interval: 100,
  });
}

/** Returns Pulumi's error message. Rethrows any other error. */
export function reasonIn(error: unknown): string {
  if (!(error instanceof CommandError)) throw error;
  return error.stderr.trim().replace(/^error: /, "") || error.message;
}

/** How many times Pulumi is run while the state is being written. */
const maxAttempts = 5;

/**
 * Pulumi's error for an unreadable state. While another Pulumi process updates the stack, the state's attributes file
 * is briefly empty at each step. The file stays empty if that process is killed at that moment.
 * Source: `setAttrs` in https://github.com/google/go-cloud/blob/master/blob/fileblob/attrs.go
 */
const unreadableStateError = /failed to load checkpoint: EOF/;
