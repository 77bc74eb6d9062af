/** Enlarges the kernel's neighbour table for a stack, or releases the stack's claim, which needs only the labels. */
import { clientEngine } from "../lib/docker/engine.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";
import { claimantOf } from "../lib/cluster/neighbourTable/demand.ts";
import {
  claimEntries,
  type NeighbourTableInput,
  releaseEntries,
} from "../lib/cluster/neighbourTable/limits.ts";

await runWithStdinInput({
  claim: ({ labels, ...claim }: NeighbourTableInput) =>
    claimEntries(clientEngine(), claimantOf(labels), claim),
  release: ({ labels }: NeighbourTableInput) => releaseEntries(clientEngine(), claimantOf(labels)),
});
