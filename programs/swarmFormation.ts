/** Waits until a Swarm's tasks have formed a cluster, and prints the members. `run` waits only until the tasks run. */
import {
  type SwarmTasksInput,
  waitForFormation,
  waitForTasks,
} from "../lib/cluster/swarm/convergence.ts";
import { answerInput } from "../lib/host/program.ts";

await answerInput({
  form: waitForFormation,
  run: async (input: SwarmTasksInput) => {
    await waitForTasks(input);
  },
});
