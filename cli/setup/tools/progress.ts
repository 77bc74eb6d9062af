/** Reports on standard error what setup does, which keeps the command's own output clean. */

/** Each says how far a task is that is under way. */
const steps = new Set<() => string>();
/** At a terminal one line moves; a log gets a new one every half minute. */
const isTerminal = () => process.stderr.isTTY && process.env["TERM"] !== "dumb";
const erase = "\r\x1b[K";

export function say(text: string): void {
  console.error(`${isTerminal() ? erase : ""}setup: ${text}`);
  paint();
}

/** Reports that a task starts, how much of it is done, from 0 to 1 if that is known, and how long it took. */
export async function during<T>(
  what: string,
  task: () => Promise<T>,
  done: () => number | undefined = () => undefined,
): Promise<T> {
  const begin = Date.now();
  const standing = () => `${what}: ${progress(Date.now() - begin, done())}`;
  steps.add(standing);
  if (isTerminal()) paint();
  else say(what);
  const ticker = isTerminal()
    ? setInterval(paint, 1000)
    : setInterval(() => say(standing()), 30_000);
  try {
    const result = await task();
    steps.delete(standing);
    say(`${what}: done in ${duration(Date.now() - begin)}`);
    return result;
  } finally {
    clearInterval(ticker);
    if (steps.delete(standing) && isTerminal()) process.stderr.write(erase);
  }
}

/** Shows in the line that moves what is under way. */
function paint(): void {
  if (!isTerminal() || steps.size === 0) return;
  const text = `setup: ${[...steps].map((standing) => standing()).join("; ")}`;
  // A longer line would wrap, and only its last part be replaced.
  process.stderr.write(erase + text.slice(0, process.stderr.columns - 1));
}

/** How far a task is: the part that is done with the time that is left, or only the time that it has taken. */
export function progress(passed: number, done: number | undefined): string {
  if (done === undefined) return duration(passed);
  const percent = `${Math.floor(done * 100)} %`;
  // What the beginning says about the rest is not worth showing.
  if (done < 0.05) return percent;
  return `${percent}, about ${duration((passed * (1 - done)) / done)} left`;
}

/** For example `45 s` or `3 min 20 s`, in steps of ten seconds from a minute on. */
function duration(milliseconds: number): string {
  const seconds = Math.round(milliseconds / 1000);
  if (seconds < 60) return `${seconds} s`;
  const tens = Math.round(seconds / 10) * 10;
  return `${Math.floor(tens / 60)} min${tens % 60 > 0 ? ` ${tens % 60} s` : ""}`;
}
