import { execFile, type ExecFileException } from "node:child_process";
import { setTimeout as pause } from "node:timers/promises";

/** A command that failed. The message contains the command and its standard error. */
export class CommandError extends Error {
  override readonly name = "CommandError";
  readonly stderr: string;
  /** The standard output up to the failure. */
  readonly stdout: string;
  /** Whether the command was killed after its timeout. */
  readonly hasTimedOut: boolean;

  constructor(command: string, stdout: string, stderr: string, cause: ExecFileException) {
    const reason = cause.killed ? "did not answer in time" : stderr.trim() || cause.message;
    super(`${command}: ${reason}`, { cause });
    this.stderr = stderr;
    this.stdout = stdout;
    this.hasTimedOut = cause.killed === true;
  }
}

export interface RunOptions {
  /** Timeout in milliseconds, after which the process is killed. Default: 10,000. */
  readonly timeout?: number | undefined;
  readonly env?: NodeJS.ProcessEnv;
  readonly input?: string | undefined;
  readonly signal?: AbortSignal;
}

/** Runs a program until it exits, and returns its standard output. Fails with a {@link CommandError}. */
export async function run(
  file: string,
  args: readonly string[],
  options?: RunOptions,
): Promise<string> {
  return (await runWithErrorOutput(file, args, options)).stdout;
}

/** As {@link run}, for a program whose warnings matter. */
export function runWithErrorOutput(
  file: string,
  args: readonly string[],
  { timeout = 10_000, env = process.env, input, signal }: RunOptions = {},
): Promise<{ readonly stdout: string; readonly stderr: string }> {
  return new Promise((resolve, reject) => {
    const child = execFile(
      file,
      [...args],
      { timeout, env, signal, killSignal: "SIGKILL", maxBuffer: 64 * 2 ** 20 },
      (error, stdout, stderr) => {
        if (error === null) resolve({ stdout, stderr });
        else reject(new CommandError([file, ...args].join(" "), stdout, stderr, error));
      },
    );
    // A program may exit without reading its input.
    if (input !== undefined) child.stdin?.on("error", () => undefined).end(input);
  });
}

/**
 * Removes the variables that make the docker client treat images differently from Pulumi's provider and the engine's
 * API.
 */
export function clientEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const filtered = { ...env };
  // Content trust rejects locally built images, because they are unsigned.
  delete filtered["DOCKER_CONTENT_TRUST"];
  // This variable selects images for a platform other than the engine's.
  delete filtered["DOCKER_DEFAULT_PLATFORM"];
  return filtered;
}

export { pause };

/**
 * Processes at most `limit` items at once, and returns the results in the order of the items. After an error no new item
 * is started, and the first error is thrown when the running items have finished.
 */
export async function mapParallel<T, Result>(
  items: readonly T[],
  limit: number,
  work: (item: T) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  const errors: unknown[] = [];
  // The workers share one iterator, so each takes the next item when it is free.
  const queue = items.entries();
  const worker = async () => {
    for (const [index, item] of queue) {
      try {
        results[index] = await work(item);
      } catch (error) {
        errors.push(error);
      }
      if (errors.length > 0) return;
    }
  };
  await Promise.all(Array.from({ length: Math.min(limit, items.length) }, worker));
  if (errors.length > 0) throw errors[0];
  return results;
}

/** Returns a function that serializes work by key: each call waits until earlier work has succeeded or failed. */
export function serializeByKey(): (key: unknown, work: () => Promise<void>) => Promise<void> {
  const last = new Map<unknown, Promise<void>>();
  return (key, work) => {
    const next = (last.get(key) ?? Promise.resolve()).then(work, work);
    last.set(key, next);
    return next;
  };
}

/**
 * Queries the candidates in order, and returns the first result that is not `undefined`. Only an error of the last
 * candidate is thrown.
 */
export async function firstAnswer<Candidate, Answer>(
  [candidate, ...others]: readonly Candidate[],
  query: (candidate: Candidate) => Promise<Answer | undefined>,
): Promise<Answer | undefined> {
  if (candidate === undefined) return undefined;
  if (others.length === 0) return await query(candidate);
  return (await query(candidate).catch(() => undefined)) ?? (await firstAnswer(others, query));
}
