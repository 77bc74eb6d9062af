/** Reads outputs that may be unknown, for which an `apply` would never run. */
import * as pulumi from "@pulumi/pulumi";

export const unknown = Symbol("unknown");

/** The value of an input, or {@link unknown}. */
export async function valueOf(input: unknown): Promise<unknown> {
  const output: pulumi.Output<unknown> = pulumi.output(input);
  // Missing in the SDK's types; its own `apply` asks for it.
  const { isKnown } = output as unknown as { readonly isKnown: Promise<boolean> };
  if (!(await isKnown)) return unknown;
  const { promise, resolve } = Promise.withResolvers();
  output.apply(resolve);
  return await promise;
}

/** The value of an output; undefined if a preview does not know it yet, or if Pulumi has skipped its resource. */
export async function knownValue<T>(output: pulumi.Output<T>): Promise<T | undefined> {
  const value = await valueOf(output);
  return value === unknown ? undefined : (value as T);
}

/**
 * An entry for `dependsOn` that stands for the resources from which an input comes.
 *
 * Do not return resources from an `apply` instead. The SDK searches the value of every output for unknowns, and each
 * resource refers to all others, so 100 such outputs take half a minute.
 */
export function sourcesOf(input: pulumi.Input<string>): pulumi.Input<pulumi.Resource> {
  // The SDK flattens nested lists, and adds an output's own dependencies. Only its types do not allow it.
  return pulumi.output(input).apply(() => []) as unknown as pulumi.Output<pulumi.Resource>;
}
