/**
 * The logs of containers and Swarm tasks, with their secrets masked. Only the last entries are requested, and Docker
 * splits a long line into entries of 16 KiB, so a log of any size takes a few megabytes at most.
 */
import { type Mask, maskOf } from "../output/masking.ts";
import { quoted } from "../output/printable.ts";
import { ignoreEngineError, query } from "./api.ts";
import type { Engine } from "./engine.ts";
import { frameReader } from "./frames.ts";
import { containerMask } from "./secrets.ts";

/** How many entries of a log are read, so that some are left without the stack frames. */
export const searchedLines = 200;

/**
 * A sentence with the last lines of a container's log: masked, shortened and safe to print.
 *
 * @param since as for {@link containerLog}.
 */
export async function describeLogTail(
  engine: Engine,
  container: string,
  lines = 12,
  since = 0,
): Promise<string> {
  const ending = endingOf(await containerLog(engine, container, searchedLines, since), lines);
  return ending === "" ? "Its log is empty." : `Its log ends:\n${quoted(ending)}`;
}

/** How many lines an uncaught error of Node.js may take without its frames. A database's error has twenty properties. */
const maxCrashLines = 40;

/**
 * The last lines of a log, without most stack frames. If Node.js has crashed there, they begin no later than its
 * report, which has the file and the line first, then the source, and then a line that points into the source.
 */
export function endingOf(log: string, count: number): string {
  const lines = withoutStackFrames(log).split("\n").slice(-maxCrashLines);
  const hasCrashed = lines.slice(-count).some((line) => /^Node\.js v\d/.test(line));
  const start = lines.findLastIndex(
    (line, index) => /^\S.*:\d+$/.test(line) && /^\s*\^+\s*$/.test(lines[index + 2] ?? ""),
  );
  return lines
    .slice(-Math.max(count, hasCrashed && start >= 0 ? lines.length - start : 0))
    .join("\n");
}

/**
 * Keeps only the first frame of each stack trace of Node.js, Java, .NET and Ruby. Their error message comes before the
 * frames.
 */
export function withoutStackFrames(log: string): string {
  const isFrame = (line = "") => /^\s+(at|from) \S/.test(line);
  const lines = log.split("\n");
  return lines.filter((line, index) => !isFrame(line) || !isFrame(lines[index - 1])).join("\n");
}

/**
 * The last lines of a container's output, masked; empty if there are none or the container does not exist.
 *
 * @param since the time of the earliest line, in milliseconds by the engine's clock. Default: any time.
 */
export async function containerLog(
  engine: Engine,
  container: string,
  lines = 8,
  since = 0,
  until = 0,
): Promise<string> {
  // First, because a container that is removed in between would seem to have no secrets.
  const mask = await containerMask(engine, container);
  return await readLog(engine, `/containers/${container}`, mask, { lines, since, until });
}

/**
 * The last lines of a task's log, masked; empty if it has none, or its node does not answer.
 *
 * @param secrets the values of the service's secrets, which Swarm does not reveal.
 */
export function taskLog(
  engine: Engine,
  task: string,
  lines: number,
  secrets: readonly string[],
): Promise<string> {
  return readLog(engine, `/tasks/${task}`, maskOf(secrets), { lines, timeout: 5000 });
}

/** Times are in milliseconds, and 0 is no limit. */
interface LogRange {
  readonly lines: number;
  readonly since?: number;
  readonly until?: number;
  readonly timeout?: number;
}

async function readLog(
  engine: Engine,
  source: string,
  mask: Mask,
  { lines, since = 0, until = 0, timeout = 30_000 }: LogRange,
): Promise<string> {
  const seconds = (time: number) => (time / 1000).toFixed(3);
  const range = {
    tail: String(lines),
    ...(since > 0 && { since: seconds(since) }),
    ...(until > 0 && { until: seconds(until) }),
  };
  const path = `${source}/logs?${query({ stdout: "1", stderr: "1", ...range })}`;
  const log = await engine.client
    .request({ method: "GET", path, timeout })
    .catch(ignoreEngineError);
  if (!Buffer.isBuffer(log)) return "";
  const { stdout, stderr } = frameReader()(log);
  return [stdout, stderr]
    .flatMap((stream) => mask(stream.toString(), true).split("\n"))
    .filter(Boolean)
    .join("\n");
}
