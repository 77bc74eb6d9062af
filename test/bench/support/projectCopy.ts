import { cp, mkdtemp, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { runChild } from "./child.ts";
import { gossipPort, rpcPort, stack } from "./place.ts";

/** A copy of the project with its own state. */
export interface ProjectCopy {
  readonly dir: string;
  /** The clone that was copied. */
  readonly root: string;
  /** The environment for Pulumi. */
  readonly env: NodeJS.ProcessEnv;
}

/** The prefix of the bench's temporary folders. */
export const folderPrefix = "serf-bench-";

/**
 * Copies the project into a new temporary folder.
 *
 * @param env the toolchain's environment. Variables that only the npm scripts set are removed.
 */
export async function copyProject(env: NodeJS.ProcessEnv, parent = tmpdir()): Promise<ProjectCopy> {
  const root = resolve(import.meta.dirname, "../../..");
  const dir = join(await mkdtemp(join(parent, folderPrefix)), "project");
  const parts = ["cli", "components", "docker", "lib", "programs"];
  const files = ["index.ts", "package.json", "package-lock.json", "Pulumi.yaml"];
  for (const name of [...parts, ...files]) {
    await cp(join(root, name), join(dir, name), { recursive: true });
  }
  await symlink(join(root, "node_modules"), join(dir, "node_modules"));
  const removed = { NODE_COMPILE_CACHE: undefined, PULUMI_CONFIG_PASSPHRASE_FILE: undefined };
  return { dir, root, env: { ...env, ...removed, PULUMI_CONFIG_PASSPHRASE: "bench" } };
}

/** Runs an npm script on the copy's stack. */
export async function runScript(
  { dir, env }: ProjectCopy,
  script: string,
  ...args: string[]
): Promise<void> {
  await runChild(["npm", "run", script, "--", ...args, "--stack", stack], { cwd: dir, env });
}

/** The file of the copy's stack with these settings, in JSON, which is YAML as well. */
export function configurationOf(settings: object): string {
  const all = { gossipPort, rpcPort, hostAgent: false, ...settings };
  const entries = Object.entries(all).map(([key, value]) => [`serf:${key}`, value]);
  return JSON.stringify({ config: Object.fromEntries(entries) as object });
}
