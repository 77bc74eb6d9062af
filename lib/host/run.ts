import { execFile, type ExecFileException } from "node:child_process";
import { setTimeout as pause } from "node:timers/promises";

/** A command that failed. The message contains the command and its standard error. */
export class CommandError extends Error {
  override readonly name = "CommandError";
  readonly stderr: string;
  /** What it had printed until then. */
  readonly stdout: string;

  constructor(command: string, stdout: string, stderr: string, cause: ExecFileException) {
    const reason = cause.killed ? "did not answer in time" : stderr.trim() || cause.message;
    super(`${command}: ${reason}`, { cause });
    this.stderr = stderr;
    this.stdout = stdout;
  }
}

export interface RunOptions {
  /** Timeout in milliseconds, after which it is killed. Default: 10,000. */
  readonly timeout?: number | undefined;
  readonly env?: NodeJS.ProcessEnv;
  readonly input?: string | undefined;
}

/** Runs a program until it exits, and returns its standard output. Fails with a {@link CommandError}. */
export function run(
  file: string,
  args: readonly string[],
  { timeout = 10_000, env = process.env, input }: RunOptions = {},
): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile(
      file,
      [...args],
      { timeout, env, killSignal: "SIGKILL", maxBuffer: 64 * 2 ** 20 },
      (error, stdout, stderr) => {
        if (error === null) resolve(stdout);
        else reject(new CommandError([file, ...args].join(" "), stdout, stderr, error));
      },
    );
    // A program may exit without reading its input.
    if (input !== undefined) child.stdin?.on("error", () => undefined).end(input);
  });
}

/** Runs the docker client, which uses the user's contexts and `DOCKER_HOST`, as {@link run} does. */
export function docker(
  args: readonly string[],
  timeout?: number,
  env: NodeJS.ProcessEnv = process.env,
): Promise<string> {
  return run("docker", args, { timeout, env: clientEnvironment(env) });
}

/** Without what makes the docker client treat images differently from Pulumi's provider and the engine's API. */
export function clientEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const kept = { ...env };
  // It refuses images that are built here, since nobody has signed them.
  delete kept["DOCKER_CONTENT_TRUST"];
  // It selects images for a platform other than the engine's.
  delete kept["DOCKER_DEFAULT_PLATFORM"];
  return kept;
}

export { pause };

/** Looks every 300 ms until what is found will do, or the time in milliseconds is up. Returns what was found last. */
export async function pollUntil<Found>(
  willDo: (found: Found) => boolean,
  time: number,
  look: () => Promise<Found>,
): Promise<Found> {
  const deadline = Date.now() + time;
  for (;;) {
    const found = await look();
    if (willDo(found) || Date.now() > deadline) return found;
    await pause(300);
  }
}

/** Processes at most `limit` items at once. After an error it starts no other, and throws it when all work has ended. */
export async function forEachParallel<T>(
  items: readonly T[],
  limit: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const errors: unknown[] = [];
  // The workers share one iterator, so each takes the next item when it is free.
  const queue = items.values();
  const worker = async () => {
    for (const item of queue) {
      await work(item).catch((error: unknown) => errors.push(error));
      if (errors.length > 0) return;
    }
  };
  await Promise.all(Array.from({ length: Math.min(limit, items.length) }, worker));
  if (errors.length > 0) throw errors[0];
}

/** Returns a function that runs work after all earlier work with the same key has ended, whether that failed or not. */
export function inTurn(): (key: unknown, work: () => Promise<void>) => Promise<void> {
  const last = new Map<unknown, Promise<void>>();
  return (key, work) => {
    const next = (last.get(key) ?? Promise.resolve()).then(work, work);
    last.set(key, next);
    return next;
  };
}

/** The first answer of those that are asked one after the other; `undefined` is none. If none answers, the last error is thrown. */
export async function firstAnswer<One, Answer>(
  [one, ...others]: readonly One[],
  ask: (one: One) => Promise<Answer | undefined>,
): Promise<Answer | undefined> {
  if (one === undefined) return undefined;
  if (others.length === 0) return await ask(one);
  return (await ask(one).catch(() => undefined)) ?? (await firstAnswer(others, ask));
}
