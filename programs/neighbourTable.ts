/** Enlarges the kernel's neighbour table for a stack, or releases the stack's claim, which needs only the labels. */
import { runWithStdinInput } from "../lib/host/program.ts";
import { claimantOf } from "../lib/cluster/neighbourTable/demand.ts";
import {
  claimEntries,
  type NeighbourTableInput,
  releaseEntries,
} from "../lib/cluster/neighbourTable/limits.ts";

await runWithStdinInput({
  claim: ({ labels, ...claim }: NeighbourTableInput) => claimEntries(claimantOf(labels), claim),
  release: ({ labels }: NeighbourTableInput) => releaseEntries(claimantOf(labels)),
});
