import { spawnSync, type SpawnSyncReturns } from "node:child_process";
import { dirname, relative } from "node:path";

/**
 * Also true if Git cannot read the repository, or if the file is outside it.
 *
 * @param cwd a folder of the repository.
 */
export function mayBeIgnored(file: string, cwd = dirname(file)): boolean {
  const { status, stderr } = git(["check-ignore", "--quiet", `./${relative(cwd, file)}`], cwd);
  return status === 0 || (status === 128 && !stderr.includes("not a git repository"));
}

/** The ignored files in a folder of the current repository; none if there is no repository. */
export function ignoredBelow(folder: string): string[] {
  const options = ["-z", "--others", "--ignored", "--exclude-standard"];
  const { stdout } = git(["ls-files", ...options, "--", folder], ".");
  // Without Git there is no output at all.
  return (stdout as string | null)?.split("\0").filter(Boolean) ?? [];
}

/** Without `core.fsmonitor`, Git runs no program that the repository names. */
function git(args: readonly string[], cwd: string): SpawnSyncReturns<string> {
  const env = { ...process.env, LC_ALL: "C" };
  return spawnSync("git", ["-c", "core.fsmonitor=", ...args], { cwd, env, encoding: "utf8" });
}
