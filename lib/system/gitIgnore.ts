import { spawnSync } from "node:child_process";
import { dirname, relative } from "node:path";

/**
 * Also true if Git cannot read the repository, or if the file is outside it. Without `core.fsmonitor`, Git runs no program that
 * the repository names.
 *
 * @param cwd a folder of the repository.
 */
export function mayBeIgnored(file: string, cwd = dirname(file)): boolean {
  const args = ["-c", "core.fsmonitor=", "check-ignore", "--quiet", `./${relative(cwd, file)}`];
  const env = { ...process.env, LC_ALL: "C" };
  const { status, stderr } = spawnSync("git", args, { cwd, env, encoding: "utf8" });
  return status === 0 || (status === 128 && !stderr.includes("not a git repository"));
}
