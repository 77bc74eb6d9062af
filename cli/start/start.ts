import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import type { UpListener } from "./afterUp.ts";
import type { CommandStack } from "../stack/load.ts";
import { removeEmptyStack, recover } from "../stack/recovery.ts";
import { createStack } from "../stack/selection.ts";
import { readState } from "../stack/state.ts";
import { bringUp } from "./up.ts";

/** Like {@link bringUp}, for a stack that may be new, or whose last run was interrupted. */
export async function startStack(
  selected: CommandStack,
  plan?: string,
  onUp?: UpListener,
): Promise<number> {
  const { stack, exists } = selected;
  const target = await selected.withTools();
  if (exists) await recover(target);
  else await createStack(stack, target.env);
  const code = await bringUp(target, plan, onUp);
  if (code === 0 || exists) return code;
  const newState = await readState(stack, target.env, false);
  // A first start that was rejected created nothing, so remove the empty stack instead of requiring `npm stop`.
  if (newState.exists && !readRecordedState(newState.resources).hasResources)
    await removeEmptyStack(target);
  return code;
}
