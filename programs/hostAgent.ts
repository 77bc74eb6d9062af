/** Starts the host's agent, and prints its name and address when it has joined; or stops it. */
import { runWithStdinInput } from "../lib/host/program.ts";
import {
  type HostAgentInput,
  startHostAgent,
  stopHostAgent,
} from "../lib/cluster/hostAgent/hostAgent.ts";

await runWithStdinInput({
  start: async (agent: HostAgentInput) => {
    await startHostAgent(agent);
    return { name: agent.name, address: agent.address };
  },
  stop: stopHostAgent,
});
