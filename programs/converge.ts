/**
 * Waits until the cluster has formed, and prints the members as the seed sees them. `leave` lets one member leave in
 * its queue. `dissolve`, which only state formats 1 and 2 use, lets all members leave at once.
 */
import {
  convergenceInputFrom,
  type StoredConvergenceInput,
  waitForCluster,
} from "../lib/cluster/membership/convergence.ts";
import { leaveInQueue } from "../lib/cluster/rollout/leaveQueue.ts";
import type { StoredTeardownInput } from "../lib/cluster/teardown/teardown.ts";
import { clientEngine, withClientEngine } from "../lib/docker/engine.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput({
  form: (input: StoredConvergenceInput) =>
    waitForCluster(convergenceInputFrom(input, clientEngine())),
  leave: withClientEngine(leaveInQueue),
  dissolve: async (input: StoredTeardownInput) => {
    // Loaded here, because every `up` waits for this script.
    const { prepareDestroy } = await import("../lib/apps/teardown.ts");
    const { removeAllAgents, teardownInputFrom } =
      await import("../lib/cluster/teardown/teardown.ts");
    await removeAllAgents(teardownInputFrom(input, clientEngine()), prepareDestroy);
  },
});
