/** `npm start`: brings the stack up and prints the members. */
import { deployCommands } from "./commandLines/deploy.ts";
import { resolveUserPath, command } from "./support/stack/arguments.ts";
import { checkPlan, originOf } from "./support/plan.ts";
import { announceNewStack } from "./support/stack/selection.ts";
import { startStack } from "./support/start.ts";

await command(deployCommands.start, async ({ options, ...selected }) => {
  const plan = options.plan === undefined ? undefined : resolveUserPath(options.plan);
  await announceNewStack(selected);
  if (plan !== undefined) await checkPlan(plan, originOf(selected));
  return await startStack(selected, plan);
});
