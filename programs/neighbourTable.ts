/** Enlarges the kernel's neighbour table for a stack, or releases the stack's claim, which needs only the labels. */
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";
import { claimantOf } from "../lib/cluster/neighbourTable/demand.ts";
import {
  claimEntries,
  type NeighbourTableInput,
  releaseEntries,
} from "../lib/cluster/neighbourTable/limits.ts";

await runWithStdinInput({
  claim: (engine, { labels, ...claim }: NeighbourTableInput) =>
    claimEntries(engine, claimantOf(labels), claim),
  release: (engine, { labels }: NeighbourTableInput) => releaseEntries(engine, claimantOf(labels)),
});
