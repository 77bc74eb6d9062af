/** `npm start`: brings the stack up and prints the members. */
import { existsSync } from "node:fs";
import { configFile } from "../lib/host/projectFiles.ts";
import { asTyped, command } from "./support/stack/arguments.ts";
import { checkPlan, originOf } from "./support/plan.ts";
import { finish, forget, recover } from "./support/stack/recovery.ts";
import { createStack } from "./support/stack/stack.ts";
import { readState } from "./support/stack/state.ts";
import { bringUp } from "./support/up.ts";
import { print } from "../lib/host/printable.ts";
import { readRecordedState } from "../lib/cluster/state/recorded.ts";

const line = {
  command: "npm start",
  purpose: "Brings the stack up and prints its members. Installs what is missing first.",
  options: { plan: { value: "FILE", help: "does only what a saved plan says, or nothing" } },
  state: "usable",
  bringsUp: true,
} as const;

await command(line, async ({ options, ...given }) => {
  const { stack, exists } = given;
  const plan = options.plan === undefined ? undefined : asTyped(options.plan);
  if (!exists && !existsSync(configFile(stack))) {
    // The name may have been mistyped.
    print(`There is no ${configFile(stack)}: ${stack} is a new stack with the defaults.`);
  }
  if (plan !== undefined) await checkPlan(plan, originOf(given));
  const place = await given.withTools();
  if (exists) await recover(place);
  else await createStack(stack, place.env);
  const code = await bringUp(place, plan);
  if (code === 0 || exists) return code;
  const made = await readState(stack, place.env);
  // A first start that was refused has made nothing, so nothing is left to stop.
  if (made.exists && !readRecordedState(made.resources).hasResources) {
    await forget(place);
    await finish(stack);
  }
  return code;
});
