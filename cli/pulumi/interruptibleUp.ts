import type { ChildProcess } from "node:child_process";
import { interruptionVariable, requestInterruption } from "../../lib/system/interruption.ts";
import { printNote } from "../../lib/output/printable.ts";
import { summarizeNames } from "../../lib/output/names.ts";
import { withTemporaryFolder } from "../../lib/system/writtenFiles.ts";
import { pulumi } from "./run.ts";

/**
 * Runs an `up` in which the first signal finishes the members that are under way. Pulumi must not read from the terminal
 * then, where it would take Ctrl-C itself. So it prints a line for each change instead of its tree.
 *
 * @param started reads Pulumi's output.
 */
export async function interruptibleUp(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  started: (child: ChildProcess) => void,
): Promise<number> {
  return await withTemporaryFolder((folder) => {
    let isFirst = true;
    const signalled = () => {
      const underWay = isFirst ? requestInterruption(folder) : [];
      isFirst = false;
      if (underWay.length === 0) return false;
      printNote(
        `\nFinishing ${summarizeNames(underWay)} first. Press Ctrl-C again to stop at once.`,
      );
      return true;
    };
    return pulumi(
      args,
      { ...env, [interruptionVariable]: folder },
      { stdio: ["ignore", "pipe", "pipe"], started, signalled },
    );
  });
}
