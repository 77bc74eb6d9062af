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
