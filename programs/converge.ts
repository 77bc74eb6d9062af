/**
 * Waits until the cluster has formed, and prints the members as the seed sees them. `leave` lets one member
 * leave, and `stop` asks the rollout before one is replaced. `dissolve`, which only state formats 1 and 2 use, lets all members leave at once.
 */
import {
  convergenceInputFrom,
  type StoredConvergenceInput,
  waitForCluster,
} from "../lib/cluster/membership/convergence.ts";
import type { LeaveInput } from "../lib/cluster/rollout/leaveOrder.ts";
import type { StopRequest } from "../lib/cluster/rollout/stopRequests.ts";
import type { StoredTeardownInput } from "../lib/cluster/teardown/teardown.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput({
  form: (engine, input: StoredConvergenceInput) =>
    waitForCluster(convergenceInputFrom(input, engine)),
  // Loaded here, because every `up` waits for this script.
  leave: async (engine, input: LeaveInput) => {
    const { leaveWithPermit } = await import("../lib/cluster/rollout/leave.ts");
    await leaveWithPermit(engine, input);
  },
  stop: async (_, input: StopRequest) => {
    const { requestStop } = await import("../lib/cluster/rollout/stopRequests.ts");
    await requestStop(input);
  },
  dissolve: async (engine, input: StoredTeardownInput) => {
    const { prepareDestroy } = await import("../lib/apps/teardown.ts");
    const { removeAllAgents, teardownInputFrom } =
      await import("../lib/cluster/teardown/teardown.ts");
    await removeAllAgents(teardownInputFrom(input, engine), prepareDestroy);
  },
});
