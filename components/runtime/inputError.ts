import * as pulumi from "@pulumi/pulumi";
import { UserError } from "../../lib/system/errors.ts";
import { printable } from "../../lib/output/printable.ts";

/** Pulumi reports each error object once, so failures with the same message share one object. */
const errors = new Map<string, pulumi.RunError>();

/** An error that Pulumi prints once, made printable, and without a stack trace or a prefix. */
export function runError(text: string): pulumi.RunError {
  const message = printable(text);
  // Pulumi reports a failed input as an unhandled rejection. Without a listener, Node.js warns of each later handler.
  if (errors.size === 0) process.on("rejectionHandled", () => undefined);
  if (!errors.has(message)) {
    // The SDK would put `error serializing property` before the message.
    const fixed = { get: () => message, set: () => undefined };
    const error = Object.defineProperty(new pulumi.RunError(message), "message", fixed);
    // Once the program has returned, the SDK prints the stack of any error.
    error.stack = message;
    errors.set(message, error);
  }
  return errors.get(message)!;
}

/** Rethrows an error that came up while an input of a resource was computed. */
export function throwInputError(error: unknown): never {
  throw error instanceof UserError ? runError(error.message) : error;
}

/**
 * What a combined error says of a task's failure. It does not repeat the error of an input, which Pulumi prints with the
 * resource. An error that is not meant for the user is thrown again, with its stack.
 */
export function describeTaskError(error: unknown): string {
  if (!pulumi.RunError.isInstance(error)) throw error;
  const isOfInput = errors.get(error.message) === error;
  return isOfInput ? "The change has stopped at the error above." : error.message;
}
