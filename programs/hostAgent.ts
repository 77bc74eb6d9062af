/** Starts the host agent, and prints its name and address when it has joined; or stops it. */
import { clientEngine, withClientEngine } from "../lib/docker/engine.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";
import {
  type HostAgentInput,
  startHostAgent,
  stopHostAgent,
} from "../lib/cluster/hostAgent/hostAgent.ts";

await runWithStdinInput({
  start: async (agent: HostAgentInput) => {
    await startHostAgent(clientEngine(), agent);
    return { name: agent.name, address: agent.address };
  },
  stop: withClientEngine(stopHostAgent),
});
