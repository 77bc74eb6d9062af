/**
 * What Pulumi runs for `index.ts`; see `lib/host/preload.mjs`. Pulumi refuses a module that has both a default export
 * and named ones, but `export const` is how its users add an output.
 */
import * as index from "../../index.ts";
import { withOwnOutputs } from "../stack/outputs.ts";

const { default: program, ...exported } = index as Readonly<Record<string, unknown>>;

export default async function runIndex(): Promise<object> {
  const outputs = await (typeof program === "function" ? (program as () => unknown)() : program);
  return withOwnOutputs(outputs ?? {}, exported);
}
