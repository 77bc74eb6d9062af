/** What every command does around its own work: it parses the arguments, loads the stack, and explains a failure. */
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { refusePodman } from "../../lib/docker/unsupported.ts";
import { scriptLine } from "../../lib/output/advice.ts";
import { UserError } from "../../lib/system/errors.ts";
import { print } from "../../lib/output/printable.ts";
import { isInOtherProgram } from "../../lib/pulumi/usage.ts";
import { help } from "../commandLines/help.ts";
import type { CommandLine, Options } from "../commandLines/types.ts";
import { main } from "../setup/main.ts";
import { rejectOptionsConsumedByNpm } from "../setup/npmOptions.ts";
import { knownStacksHint } from "./selection.ts";
import { refuseLargeConfig } from "./settings.ts";
import { refuseUnusable, refuseWrongPassphrase } from "./refusals.ts";
import type { Stack } from "./state.ts";
import { type Arguments, commonOptions, holds, optionsOf, parseCommandLine } from "./arguments.ts";
import {
  type CommandStack,
  loadProgramCluster,
  loadProjectStack,
  withSelectedStack,
} from "./load.ts";

interface Hooks<Own> {
  /** Runs before the stack is loaded. If it returns an exit code, the command ends with it. */
  readonly withoutStack?: (parsed: Arguments<Own>) => Promise<number | undefined>;
  /** Is called when the command fails, even if the stack's settings or state cannot be read. */
  readonly onError?: (parsed: Arguments<Own>, error: Error) => Promise<void>;
}

/**
 * Runs a command of the project with the user's arguments, on the stack's Docker engine.
 *
 * @param work returns the exit code.
 */
export function command<const Own extends Options>(
  line: CommandLine<Own>,
  work: (parsed: Arguments<Own> & CommandStack) => Promise<number>,
  { withoutStack, onError }: Hooks<Own> = {},
): Promise<void> {
  return main(async () => {
    const options = optionsOf(line);
    const takeValues = options.map(([name, { value }]) => [name, value !== undefined] as const);
    await rejectOptionsConsumedByNpm(scriptLine(line.name), Object.fromEntries(takeValues));
    let parsed = parseCommandLine(line, process.argv.slice(2));
    if (parsed === "help") {
      print(help(line, commonOptions));
      return 0;
    }
    try {
      if (!parsed.isNamed && !isInOtherProgram()) parsed = await withSelectedStack(parsed, line);
      const code = await withoutStack?.(parsed);
      if (code !== undefined) return code;
      const target = isInOtherProgram()
        ? await loadProgramCluster(parsed.isNamed ? parsed.stack : undefined, line)
        : await loadProjectStack(parsed, line);
      // A remote engine that hangs would be waited for twice. Setup and the program ask that one, before any change.
      const isSocket = target.engine.address.host.startsWith("unix:");
      if (isSocket && !holds(line.isOffline, parsed)) await refusePodman(target.engine);
      if (line.state === "usable") refuseUnusable(target);
      if (line.bringsUp) await refuseLargeConfig(target.stack, target.env);
      const invocation = { ...parsed, ...target };
      return await explainingFailure(line, parsed, target, () => work(invocation));
    } catch (error) {
      await onError?.(parsed, error as Error);
      throw error;
    }
  }, line.failure);
}

/** Runs the command. Causes that take a run of Pulumi to find are looked for only if it fails. */
async function explainingFailure(
  line: CommandLine,
  parsed: Arguments,
  target: Stack,
  work: () => Promise<number>,
): Promise<number> {
  let code = 1;
  try {
    return (code = await work());
  } catch (error) {
    if (error instanceof UserError && !line.takesNewStack && !isInOtherProgram())
      error.message += await knownStacksHint(target.stack, target.env);
    throw error;
  } finally {
    // Pulumi checks the passphrase before it changes anything, but does not say what to do.
    const hasDecrypted =
      !holds(line.skipsSecrets, parsed) && readRecordedState(target.resources).hasResources;
    const isUnchecked = target.exists && line.state === "usable" && !hasDecrypted;
    if (code !== 0 && isUnchecked) await refuseWrongPassphrase(target);
  }
}
