/** Reads outputs that may be unknown, for which an `apply` would never run. */
import * as pulumi from "@pulumi/pulumi";
import { isKnown } from "./pulumiInternals.ts";

export const unknown = Symbol("unknown");

/** The value of an input, or {@link unknown}. */
export async function valueOf(input: unknown): Promise<unknown> {
  const output: pulumi.Output<unknown> = pulumi.output(input);
  if (!(await isKnown(output))) return unknown;
  const { promise, resolve } = Promise.withResolvers();
  output.apply(resolve);
  return await promise;
}

/** The value of an output; undefined if a preview does not know it yet, or if Pulumi has skipped its resource. */
export async function knownValue<T>(output: pulumi.Output<T>): Promise<T | undefined> {
  const value = await valueOf(output);
  return value === unknown ? undefined : (value as T);
}
