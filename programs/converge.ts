/**
 * Waits until the cluster has formed, and prints the members as the seed sees them. `leave` lets one member leave in
 * its queue. `dissolve`, which only state formats 1 and 2 use, lets all members leave at once.
 */
import {
  convergenceInputFrom,
  type StoredConvergenceInput,
  waitForCluster,
} from "../lib/cluster/membership/convergence.ts";
import type { LeaveInput } from "../lib/cluster/rollout/leaveOrder.ts";
import type { StoredTeardownInput } from "../lib/cluster/teardown/teardown.ts";
import { clientEngine } from "../lib/docker/engine.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput({
  form: (input: StoredConvergenceInput) =>
    waitForCluster(convergenceInputFrom(input, clientEngine())),
  // Loaded here, because every `up` waits for this script.
  leave: async (input: LeaveInput) => {
    const { leaveInQueue } = await import("../lib/cluster/rollout/leave.ts");
    await leaveInQueue(clientEngine(), input);
  },
  dissolve: async (input: StoredTeardownInput) => {
    const { prepareDestroy } = await import("../lib/apps/teardown.ts");
    const { removeAllAgents, teardownInputFrom } =
      await import("../lib/cluster/teardown/teardown.ts");
    await removeAllAgents(teardownInputFrom(input, clientEngine()), prepareDestroy);
  },
});
