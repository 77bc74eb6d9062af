/** Says whom a long wait is for and why, so that a bad deployment is not silent until its timeout. */
import { poll, type PollOptions } from "../system/poll.ts";
import { summarizeNames } from "./names.ts";
import { onOneLine, printNote, shortened, withoutColours } from "./printable.ts";

/** By the name of a member, an instance or a service: a sentence about it, without its period. */
export type Reasons = Iterable<readonly [name: string, reason: string]>;

export type Say = (line: string) => void;

/** Seconds for which one name may be waited for in silence. Most steps of a good deployment are shorter. */
const silentTime = 8;

/** Seconds between two lines, since a reason may have a program's output that changes with each check. */
const minGap = 3;

const [maxReasons, maxReasonLength] = [3, 300];

/** The name and the reason come first, since Pulumi cuts the line at the edge of a terminal. */
const ending = "; waiting.";

/** Reads the reasons every second until the work ends, and says them whenever they have changed. */
export async function explainingWait<Result>(
  work: Promise<Result>,
  readReasons: () => Reasons,
  say: Say = printNote,
): Promise<Result> {
  let waited = new Map<string, number>();
  let previous = { lines: [] as string[], at: -Infinity };
  let seconds = 0;
  const timer = setInterval(() => {
    seconds++;
    const reasons = [...readReasons()];
    waited = new Map(reasons.map(([name]) => [name, (waited.get(name) ?? 0) + 1]));
    if (seconds - previous.at < minGap) return;
    const lines = linesOf(reasons.filter(([name]) => waited.get(name)! >= silentTime));
    const news = lines.filter((line) => !previous.lines.includes(line));
    for (const line of news) say(line);
    previous = { lines, at: news.length > 0 ? seconds : previous.at };
  }, 1000);
  // After a resource has failed, a program ends although its work does not.
  timer.unref();
  return await work.finally(() => clearInterval(timer));
}

function linesOf(reasons: readonly (readonly [string, string])[]): string[] {
  const alike = [...Map.groupBy(reasons, ([, reason]) => reason)].slice(0, maxReasons);
  return alike.map(([reason, entries]) => {
    const names = summarizeNames(entries.map(([name]) => name));
    return onOneLine(`${names}: ${shortened(reason, maxReasonLength)}`) + ending;
  });
}

interface Explained<Result> extends PollOptions<Result> {
  readonly waitsFor: (result: Result) => Reasons;
  /** Default: a note on standard error, which Pulumi shows while a helper script runs. */
  readonly say?: Say | undefined;
}

/** A {@link poll} that explains a long wait by its latest result. */
export function pollAloud<Result>(
  read: () => Result | Promise<Result>,
  { waitsFor, say, between, ...options }: Explained<Result>,
): Promise<Result> {
  let reasons: Reasons = [];
  const work = poll(read, {
    ...options,
    between: (result) => {
      reasons = [...waitsFor(result)];
      return between?.(result);
    },
  });
  return explainingWait(work, () => reasons, say);
}

/** The notes of a helper script that still matter when it has succeeded. */
export function withoutWaits(notes: string): string {
  const lines = notes.split("\n").filter((line) => !withoutColours(line).endsWith(ending));
  return lines.join("\n").trim();
}
