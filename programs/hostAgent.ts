/** Starts the host agent, and prints its name and address when it has joined; or stops it. */
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";
import {
  type HostAgentInput,
  startHostAgent,
  stopHostAgent,
} from "../lib/cluster/hostAgent/hostAgent.ts";

await runWithStdinInput({
  start: async (engine, agent: HostAgentInput) => {
    await startHostAgent(engine, agent);
    return { name: agent.name, address: agent.address };
  },
  stop: stopHostAgent,
});
