/** `npm run event -- NAME [PAYLOAD]`: sends a user event to all members. */
import { UserError } from "../lib/host/errors.ts";
import { eventErrors, eventWarning } from "../lib/serf/eventLimits.ts";
import { serfCommands } from "./commandLines/cluster.ts";
import { throughAgent } from "./support/agents.ts";
import { requireOwnCluster } from "./support/stack/engineOfStack.ts";
import { payloadFrom } from "./support/events.ts";
import { command } from "./support/stack/arguments.ts";
import { print } from "../lib/host/printable.ts";

await command(
  serfCommands.event,
  async ({ positionals: [name = "", argument], options: { coalesce = true }, ...target }) => {
    const payload = await payloadFrom(argument);
    await requireOwnCluster(target);
    const agentName = await throughAgent(target.engine, target.stack, async (agent) => {
      const errors = eventErrors({ name, payload }, agent.options);
      if (errors.length > 0) throw new UserError(errors.join("\n"));
      await agent.rpc.event(name, payload, coalesce);
      return agent.name;
    });
    print(`Event ${name} (${payload.length} bytes) was sent through ${agentName}.`);
    const warning = eventWarning({ name, payload });
    if (warning !== undefined) print(warning);
    return 0;
  },
);
