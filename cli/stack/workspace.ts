/**
 * Tells a stack that the user has selected from one that Pulumi selected when a script created it. Pulumi rewrites its
 * workspace file at each selection, so the scripts record that file's time after their own.
 */
import { createHash } from "node:crypto";
import { existsSync, realpathSync, statSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pulumiHome } from "../../lib/pulumi/backend.ts";
import { parseJson } from "../../lib/system/json.ts";
import { withoutProject } from "../../lib/pulumi/organization.ts";
import { ownFolder } from "../../lib/pulumi/ownFolder.ts";
import { project } from "../../lib/naming/names.ts";
import { replaceFile } from "./salt.ts";

export const defaultStack = "dev";

const timeFile = join(ownFolder, "selected-by-script");

/** Source: `settingsPath` in https://github.com/pulumi/pulumi/blob/v3.276.0/pkg/workspace/workspace.go */
function workspaceFile(env: NodeJS.ProcessEnv): string {
  const hash = createHash("sha1").update(realpathSync("Pulumi.yaml")).digest("hex");
  return join(pulumiHome(env), "workspaces", `${project}-${hash}-workspace.json`);
}

const read = (file: string): Promise<string> => readFile(file, "utf8").catch(() => "");
const timeOf = (file: string): string => String(statSync(file, { throwIfNoEntry: false })?.mtimeMs);

/** Standard output does not count: `npm run logs | grep` must read the same stack as `npm run logs`. */
export function hasTerminal(): boolean {
  return process.stdin.isTTY && process.stderr.isTTY;
}

/** The stacks other than the default that the user has selected, one for each backend, with their organizations. */
export async function userSelections(env: NodeJS.ProcessEnv): Promise<string[]> {
  const file = workspaceFile(env);
  if ((await read(timeFile)) === timeOf(file)) return [];
  // Older versions of Pulumi have one `stack` for all backends.
  const { stack = defaultStack, stacks = {} } = (parseJson(await read(file)) ?? {}) as {
    readonly stack?: string;
    readonly stacks?: Readonly<Record<string, string>>;
  };
  const names = [stack, ...Object.values(stacks)].map(withoutProject);
  return names.filter((name) => name !== defaultStack);
}

/**
 * Creates or removes a stack, at which Pulumi drops its selection. In a terminal, another stack that the user has selected
 * stays selected. Unattended scripts may rely on the new stack being selected.
 */
export async function keepingSelection(
  stack: string,
  env: NodeJS.ProcessEnv,
  work: () => Promise<unknown>,
): Promise<void> {
  const file = workspaceFile(env);
  const [before, selected] = [await read(file), await userSelections(env)];
  await work();
  const isKept = hasTerminal() && selected.length > 0 && !selected.includes(stack);
  if (isKept) await replaceFile(file, before);
  else if (existsSync(file)) await writeFile(timeFile, timeOf(file));
}
