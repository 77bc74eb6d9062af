/** Waits until a Swarm's tasks have formed a cluster, and prints the members. `run` waits only until the tasks run. */
import {
  type SwarmTasksInput,
  waitForFormation,
  waitForTasks,
} from "../lib/cluster/swarm/convergence.ts";
import { clientEngine, withClientEngine } from "../lib/docker/engine.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput({
  form: withClientEngine(waitForFormation),
  run: async (input: SwarmTasksInput) => {
    await waitForTasks(clientEngine(), input);
  },
});
