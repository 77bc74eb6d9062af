/** Waits until a Swarm's tasks have formed a cluster, and prints the members. `run` waits only until the tasks run. */
import {
  type SwarmTasksInput,
  waitForFormation,
  waitForTasks,
} from "../lib/cluster/swarm/convergence.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput({
  form: waitForFormation,
  run: async (engine, input: SwarmTasksInput) => {
    await waitForTasks(engine, input);
  },
});
