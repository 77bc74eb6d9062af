/**
 * Waits until the cluster has formed, and prints the members as the seed sees them. `leave` lets a member leave when it is
 * its turn, and `dissolve`, which only older states have, all at once.
 */
import { leaveInOrder, waitForCluster } from "../lib/cluster/membership/convergence.ts";
import { answerInput } from "../lib/host/program.ts";
import { dissolveCluster } from "../lib/cluster/teardown/teardown.ts";

await answerInput({ form: waitForCluster, leave: leaveInOrder, dissolve: dissolveCluster });
