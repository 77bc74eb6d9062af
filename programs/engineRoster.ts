/** Prints the listed engines, and the members on engines that were removed from the setting `engines`. */
import { findLeavingMembers, type RemovedEnginesInput } from "../lib/cluster/containers/guests.ts";
import { clientEngine } from "../lib/docker/engine.ts";
import { runWithStdinInput, lastResult } from "../lib/cluster/helperScript.ts";

await runWithStdinInput((input: RemovedEnginesInput) =>
  findLeavingMembers(clientEngine(), input, lastResult([])),
);
