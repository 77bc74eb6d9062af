/** Runs Pulumi for its output. `cli/pulumi/run.ts` runs it in the user's terminal. */
import { hasOrganizations } from "../../lib/pulumi/backend.ts";
import { inOrganization } from "../../lib/pulumi/organization.ts";
import { retry } from "../../lib/system/poll.ts";
import { CommandError, run, type RunOptions } from "../../lib/system/run.ts";
import { removeEmptyAttributes } from "./stateFiles.ts";

/**
 * A new stack is previewed in a scratch backend, which has no organizations. `PULUMI_DEFAULT_ORGANIZATION` would be simpler, but an
 * older Pulumi ignores it without a word.
 */
export function forBackend(args: readonly string[], env: NodeJS.ProcessEnv): readonly string[] {
  return hasOrganizations(env) ? inOrganization(args) : args;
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
