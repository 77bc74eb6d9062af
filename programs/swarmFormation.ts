/** Waits until the cluster of a Swarm's tasks has formed, and prints the members; with `run` only until the tasks run. */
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
