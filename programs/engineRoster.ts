/** Prints the listed engines, and the members on engines that were removed from the setting `engines`. */
import { findLeavingMembers, type RemovedEnginesInput } from "../lib/cluster/containers/guests.ts";
import { runWithStdinInput, lastResult } from "../lib/cluster/helperScript.ts";

await runWithStdinInput((engine, input: RemovedEnginesInput) =>
  findLeavingMembers(engine, input, lastResult([])),
);
