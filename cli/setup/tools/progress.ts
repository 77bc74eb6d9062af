/** Reports on standard error what setup does, which keeps the command's own output clean. */

export function say(text: string): void {
  console.error(`setup: ${text}`);
}

/** Runs a task, and reports its start, the time that it has taken every 30 s, and its end. */
export async function during<T>(label: string, task: () => Promise<T>): Promise<T> {
  const startTime = Date.now();
  const elapsed = () => `${Math.round((Date.now() - startTime) / 1000)} s`;
  say(label);
  const ticker = setInterval(() => say(`${label}: ${elapsed()}`), 30_000);
  const result = await task().finally(() => clearInterval(ticker));
  say(`${label}: done in ${elapsed()}`);
  return result;
}
