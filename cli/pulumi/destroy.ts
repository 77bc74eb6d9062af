/** Checks a destroy, for which Pulumi does not run the program. */
import { matchesUrn, variableOf } from "../../lib/pulumi/pulumiCommand.ts";
import { UserError } from "../../lib/system/errors.ts";
import { refuseOtherProject } from "../stack/refusals.ts";
import { readState } from "../stack/state.ts";
import { parseArguments } from "./arguments.ts";
import { pulumi } from "./run.ts";

/** Refuses another project's stack, and succeeds only if the state shows that the resources are gone. */
export async function runDestroy(args: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  // To Pulumi, an empty name is the selected stack.
  const { stack = "", target, ...options } = parseArguments(args);
  await refuseOtherProject(stack, env, await readState(stack, env, false));
  const code = await pulumi(args, env);
  const given = (name: string) => name in options || env[variableOf(`--${name}`)];
  // Only Pulumi knows what an exclusion keeps. It removes no stack that still has resources.
  if (code !== 0 || ["exclude", "exclude-protected", "preview-only", "remove"].some(given))
    return code;
  // Pulumi's tree reads Ctrl-C itself. Pulumi then skips the remaining resources, and reports success, unless it has to
  // cancel a program too, as in an `up`.
  const { resources, stateError } = await readState(stack, env, false);
  if (stateError !== undefined) throw new UserError(stateError);
  const patterns = target?.map(String) ?? env[variableOf("--target")]?.split(",") ?? ["**"];
  if (!resources.some(({ urn }) => patterns.some((pattern) => matchesUrn(pattern, urn)))) return 0;
  throw new UserError("Pulumi ended before it had removed all resources. Run the command again.");
}
