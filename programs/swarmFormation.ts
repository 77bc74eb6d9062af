/**
 * Waits until a Swarm's tasks have formed a cluster, and prints the members. `list` also asks each member for its tags, and
 * `run` waits only until the tasks run.
 */
import {
  type SwarmTasksInput,
  waitForFormation,
  waitForTasks,
} from "../lib/cluster/swarm/convergence.ts";
import { listCurrentMembers } from "../lib/cluster/swarm/currentMembers.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput({
  form: waitForFormation,
  list: listCurrentMembers,
  run: async (engine, input: SwarmTasksInput) => {
    await waitForTasks(engine, input);
  },
});
