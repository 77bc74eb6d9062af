/** Chooses the stack of a command that names none, and helps with a name that is unknown. */
import { existsSync } from "node:fs";
import { UserError } from "../../lib/system/errors.ts";
import { parseStackName, withOrganization, withoutProject } from "../../lib/pulumi/organization.ts";
import { printNote } from "../../lib/output/printable.ts";
import { configFiles, stackFileOf, stackOfFile } from "../../lib/pulumi/projectFiles.ts";
import { isStackName } from "../../lib/naming/names.ts";
import { requirePassphrase } from "../backend/passphrase.ts";
import { ask } from "./question.ts";
import { keepingStackFile } from "../backend/salt.ts";
import { reasonIn, runPulumi } from "../backend/runPulumi.ts";
import { listStacks, type Stack } from "./state.ts";
import { mayHaveOtherStacks } from "../backend/stateFiles.ts";

export const defaultStack = "dev";

/** The stack that is selected in Pulumi, with its organization; undefined for the default stack, or if there is none. */
export async function selectedStack(env: NodeJS.ProcessEnv): Promise<string | undefined> {
  if (!mayHaveOtherStacks(defaultStack, env)) return undefined;
  const { name = defaultStack } = (await listStacks(env)).find(({ current }) => current) ?? {};
  return withoutProject(name) === defaultStack ? undefined : withoutProject(name);
}

/** Selects only the default stack, and only if no other is selected: the commands take any other for the user's choice. */
export async function createStack(stack: string, env: NodeJS.ProcessEnv): Promise<void> {
  requirePassphrase(env);
  const isDefault = withOrganization(stack) === defaultStack;
  const selects = isDefault && (await selectedStack(env).catch(() => "unknown")) === undefined;
  const args = ["stack", "init", stack, ...(selects ? [] : ["--no-select"])];
  await keepingStackFile(stack, env, () => runPulumi(args, env));
}

/**
 * The stack that the user has selected in Pulumi, if the command is to use it instead of the default.
 *
 * @param change the command's name if it may change the stack, which the user then has to confirm.
 */
export async function followSelection(
  env: NodeJS.ProcessEnv,
  change: string | undefined,
): Promise<string | undefined> {
  const advice = "Name the stack with --stack NAME.";
  // Pulumi lists no stack while any state is damaged.
  const selected = await selectedStack(env).catch((error: unknown) => {
    throw new UserError(
      `Pulumi cannot tell which stack is selected: ${reasonIn(error)}\n${advice}`,
    );
  });
  if (selected === undefined) return undefined;
  const { name } = parseStackName(selected);
  // Only the organization differs from the default. Another organization's dev is never what the user means.
  const isDefault = name === defaultStack;
  if (!isStackName(name))
    throw new UserError(`This command cannot use the selected stack, ${selected}. ${advice}`);
  if (isDefault || change === undefined) printNote(`Using the selected stack, ${selected}.`);
  // Standard output does not count, since it may be piped to another program.
  else if (!process.stdin.isTTY || !process.stderr.isTTY)
    throw new UserError(
      `Pulumi has stack ${selected} selected, and without a terminal nobody can confirm that. ${advice}`,
    );
  else if (!(await ask(`Run \`${change}\` on the selected stack, ${selected}?`, process.stderr)))
    throw new UserError(`Nothing was changed. ${advice}`);
  return selected;
}

/** A line to append to a message about a stack that has neither a file nor a state. Empty for any other stack. */
export async function knownStacksHint(stack: string, env: NodeJS.ProcessEnv): Promise<string> {
  const withFile = configFiles().map(stackOfFile);
  if (withFile.includes(stack)) return "";
  const withState = await listStacks(env).catch(() => undefined);
  if (withState === undefined) return "";
  const known = [...new Set([...withFile, ...withState.map(({ name }) => name)])].sort();
  if (known.length === 0 || known.includes(stack) || known.includes(withOrganization(stack)))
    return "";
  return `\nThe known stacks are ${known.join(", ")}.`;
}

/** The name may have been mistyped. */
export async function announceNewStack({ stack, exists, env }: Stack): Promise<void> {
  const file = stackFileOf(stack);
  if (exists || existsSync(file)) return;
  const hint = await knownStacksHint(stack, env);
  printNote(`There is no ${file}: ${stack} is a new stack with the defaults.${hint}`);
}
