/** `npm run forget -- MACHINE`: makes a cluster across machines give up a machine that is gone for good. */
import { forgetMembers, namesIn } from "../lib/cluster/membership/failedMembers.ts";
import { print } from "../lib/output/printable.ts";
import { serfCommands } from "./commandLines/cluster.ts";
import { runningAgents } from "./stack/agents.ts";
import { command } from "./stack/command.ts";
import { requireOwnCluster } from "./stack/engineOfStack.ts";

await command(serfCommands.forget, async ({ positionals, ...target }) => {
  await requireOwnCluster(target, "Nothing was forgotten");
  const running = await runningAgents(target.engine, target.stack);
  const forgotten = await forgetMembers([...running.values()], positionals);
  print(
    forgotten.length === 0
      ? "Those members have already left."
      : `The cluster now lists ${namesIn(forgotten)} as left. If a stack has their address in its peers, remove it there.`,
  );
  return 0;
});
