/** `npm start`: brings the stack up and prints the members. */
import { deployCommands } from "./commandLines/deploy.ts";
import { resolveUserPath } from "./stack/arguments.ts";
import { command } from "./stack/command.ts";
import { checkPlan, originOf } from "./start/plan.ts";
import { announceNewStack } from "./stack/selection.ts";
import { startStack } from "./start/start.ts";

await command(deployCommands.start, async ({ options, ...selected }) => {
  const plan = options.plan === undefined ? undefined : resolveUserPath(options.plan);
  await announceNewStack(selected);
  if (plan !== undefined) await checkPlan(plan, originOf(selected));
  return await startStack(selected, plan);
});
