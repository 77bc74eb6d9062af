/** `npm start`: brings the stack up and prints the members. */
import { deployCommands } from "./commandLines/deploy.ts";
import { resolveUserPath, command } from "./support/stack/arguments.ts";
import { checkPlan, originOf } from "./support/plan.ts";
import { finish, forget, recover } from "./support/stack/recovery.ts";
import { announceNewStack } from "./support/stack/selection.ts";
import { createStack } from "./support/stack/stack.ts";
import { readState } from "./support/stack/state.ts";
import { bringUp } from "./support/up.ts";
import { readRecordedState } from "../lib/cluster/state/recorded.ts";

await command(deployCommands.start, async ({ options, ...selected }) => {
  const { stack, exists } = selected;
  const plan = options.plan === undefined ? undefined : resolveUserPath(options.plan);
  await announceNewStack(selected);
  if (plan !== undefined) await checkPlan(plan, originOf(selected));
  const target = await selected.withTools();
  if (exists) await recover(target);
  else await createStack(stack, target.env);
  const code = await bringUp(target, plan);
  if (code === 0 || exists) return code;
  const newState = await readState(stack, target.env, false);
  // A first start that was rejected created nothing, so remove the empty stack instead of requiring `npm stop`.
  if (newState.exists && !readRecordedState(newState.resources).hasResources) {
    await forget(target);
    await finish(stack);
  }
  return code;
});
