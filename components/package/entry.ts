/**
 * What Pulumi runs for `index.ts`; see `lib/host/preload.mjs`. Pulumi refuses a module that has both a default export
 * and named ones, but `export const` is how its users add an output.
 */
import * as index from "../../index.ts";
import { withOwnOutputs } from "../runtime/outputs.ts";

const { default: program, ...exported } = index as Readonly<Record<string, unknown>>;

// The program starts at once. By the time that Pulumi calls `runIndex`, the resources at the top of `index.ts` would be under
// way, and could not take turns with the members.
const outputs = Promise.resolve(
  typeof program === "function" ? (program as () => unknown)() : program,
);
// `runIndex` passes a failure on.
outputs.catch(() => undefined);

export default async function runIndex(): Promise<object> {
  return withOwnOutputs((await outputs) ?? {}, exported);
}
