/**
 * Waits until the cluster has formed, and prints the members as the seed sees them. `leave` lets one member leave in
 * its rollout slot. `dissolve`, which only older states use, lets all members leave at once.
 */
import { prepareDestroy } from "../lib/apps/teardown.ts";
import { leaveInOrder, waitForCluster } from "../lib/cluster/membership/convergence.ts";
import { removeAllAgents, type TeardownInput } from "../lib/cluster/teardown/teardown.ts";
import { runWithStdinInput } from "../lib/host/program.ts";

await runWithStdinInput({
  form: waitForCluster,
  leave: leaveInOrder,
  dissolve: (input: TeardownInput) => removeAllAgents(input, prepareDestroy),
});
