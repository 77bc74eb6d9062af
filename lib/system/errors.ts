/** An error that the user can fix. Its message is a sentence that says how. */
export class UserError extends Error {
  override readonly name = "UserError";
}

/** The result of a function; undefined if it throws. */
export function tryOrUndefined<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** The first sentence of an error of `parseArgs`, which names the argument. The rest is about Node.js's own syntax. */
export function argumentProblem(error: unknown): string {
  return `${(error as Error).message.split(/\.?(?:\s*\n|\. |$)/)[0]!}.`;
}
