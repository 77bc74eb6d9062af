/** Runs a document's commands as a user of macOS pastes them: an interactive zsh takes `#` for an argument, and expands `!`. */
import { mayInstall } from "../../../cli/setup/npm.mjs";
import { installPackages, whyPackagesUnavailable } from "../../../cli/setup/tools/debian.ts";
import type { RunOptions } from "../../../lib/system/run.ts";
import { isOnPath } from "../../../lib/system/searchPath.ts";
import { runIn } from "./installedProgram.ts";

/** Stops at the first command that fails. Where zsh cannot be installed, `sh` runs them. */
export async function paste(
  folder: string,
  commands: string,
  options: RunOptions,
): Promise<string> {
  if (!isOnPath("zsh") && mayInstall() && whyPackagesUnavailable() === undefined)
    await installPackages("zsh", "zsh");
  if (!isOnPath("zsh")) return await runIn(folder, ["sh", "-euc", commands], options);
  // The braces keep the commands from reading the rest of the input.
  const input = `{\n${commands}\n} </dev/null\n`;
  const env = { ...options.env, PS1: "", PS2: "" };
  const zsh = ["zsh", "-feuis", "+Z", "+m", "+o", "promptsp", "+o", "promptcr"];
  return await runIn(folder, zsh, { ...options, env, input });
}
