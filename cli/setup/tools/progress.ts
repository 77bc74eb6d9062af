/** Reports on standard error what setup does, which keeps the command's own output clean. */

/** A function for each running task that returns its status. */
const activeTasks = new Set<() => string>();
/** A terminal gets one line that is redrawn; a log gets a new line every 30 s. */
const isTerminal = () => process.stderr.isTTY && process.env["TERM"] !== "dumb";
const eraseLine = "\r\x1b[K";

export function say(text: string): void {
  console.error(`${isTerminal() ? eraseLine : ""}setup: ${text}`);
  redraw();
}

/** Runs a task and reports its start, its progress (`done`: from 0 to 1, if known) and its duration. */
export async function during<T>(
  label: string,
  task: () => Promise<T>,
  done: () => number | undefined = () => undefined,
): Promise<T> {
  const startTime = Date.now();
  const statusLine = () => `${label}: ${progress(Date.now() - startTime, done())}`;
  activeTasks.add(statusLine);
  if (isTerminal()) redraw();
  else say(label);
  const ticker = isTerminal()
    ? setInterval(redraw, 1000)
    : setInterval(() => say(statusLine()), 30_000);
  try {
    const result = await task();
    activeTasks.delete(statusLine);
    say(`${label}: done in ${duration(Date.now() - startTime)}`);
    return result;
  } finally {
    clearInterval(ticker);
    if (activeTasks.delete(statusLine) && isTerminal()) process.stderr.write(eraseLine);
  }
}

/** Redraws the terminal's status line with the running tasks. */
function redraw(): void {
  if (!isTerminal() || activeTasks.size === 0) return;
  const text = `setup: ${[...activeTasks].map((statusLine) => statusLine()).join("; ")}`;
  // A longer line would wrap, and only its last part be replaced.
  process.stderr.write(eraseLine + text.slice(0, process.stderr.columns - 1));
}

/** Formats a task's progress: the percentage and the remaining time, or else the elapsed time. */
export function progress(elapsed: number, done: number | undefined): string {
  if (done === undefined) return duration(elapsed);
  const percent = `${Math.floor(done * 100)} %`;
  // An estimate this early is unreliable.
  if (done < 0.05) return percent;
  return `${percent}, about ${duration((elapsed * (1 - done)) / done)} left`;
}

/** For example `45 s` or `3 min 20 s`, in steps of ten seconds from a minute on. */
function duration(milliseconds: number): string {
  const seconds = Math.round(milliseconds / 1000);
  if (seconds < 60) return `${seconds} s`;
  const tens = Math.round(seconds / 10) * 10;
  return `${Math.floor(tens / 60)} min${tens % 60 > 0 ? ` ${tens % 60} s` : ""}`;
}
