/** `npm run event -- NAME [PAYLOAD]`: sends a user event to all members. */
import { UserError } from "../lib/system/errors.ts";
import { eventErrors, eventWarning } from "../lib/serf/eventLimits.ts";
import { serfCommands } from "./commandLines/cluster.ts";
import { throughAgent } from "./stack/agents.ts";
import { requireOwnCluster } from "./stack/engineOfStack.ts";
import { payloadFrom } from "./events/events.ts";
import { timeoutFrom } from "./events/queryTally.ts";
import { sendAndWait } from "./events/event.ts";
import { command } from "./stack/command.ts";
import { print, printNote } from "../lib/output/printable.ts";

await command(
  serfCommands.event,
  async ({ positionals: [name = "", argument], options, ...target }) => {
    const { coalesce = true, wait = false, json = false } = options;
    if (!wait && (json || options.timeout !== undefined))
      throw new UserError(
        "--json and --timeout are about the handlers' results, so they need --wait.",
      );
    const timeout = timeoutFrom(options.timeout ?? "60");
    const payload = await payloadFrom(argument);
    await requireOwnCluster(target);
    return await throughAgent(target.engine, target.stack, async (agent) => {
      const errors = eventErrors({ name, payload }, agent.options);
      if (errors.length > 0) throw new UserError(errors.join("\n"));
      const send = async () => {
        await agent.rpc.event(name, payload, coalesce);
        const report = json ? printNote : print;
        report(`Event ${name} (${payload.length} bytes) was sent through ${agent.name}.`);
        const warning = eventWarning({ name, payload });
        if (warning !== undefined) report(warning);
      };
      if (!wait) return await send().then(() => 0);
      const sendTimed = async () => {
        const [times] = await agent.rpc.withLamportTime("event", send);
        return { event: `user:${name}`, payload, ...times };
      };
      return await sendAndWait(target, agent, sendTimed, { timeout, json });
    });
  },
);
