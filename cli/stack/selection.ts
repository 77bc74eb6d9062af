/** Chooses the stack of a command that names none, and helps with a name that is unknown. */
import { existsSync } from "node:fs";
import { UserError } from "../../lib/system/errors.ts";
import { parseStackName, withOrganization, withoutProject } from "../../lib/pulumi/organization.ts";
import { printNote } from "../../lib/output/printable.ts";
import { configFiles, stackFileOf, stackOfFile } from "../../lib/pulumi/projectFiles.ts";
import { isStackName } from "../../lib/naming/names.ts";
import { ask } from "./question.ts";
import { listStacks, type Stack } from "./state.ts";
import { defaultStack, hasTerminal, userSelections } from "./workspace.ts";

/**
 * The stack that the user has selected in Pulumi, if the command is to use it instead of the default.
 *
 * @param change the command's name if it may change the stack, which the user then has to confirm.
 */
export async function followSelection(
  env: NodeJS.ProcessEnv,
  change: string | undefined,
): Promise<string | undefined> {
  const [recorded] = await userSelections(env);
  if (recorded === undefined) return undefined;
  // Only Pulumi knows whether the selection is for this backend, and whether that stack still exists. It lists no stack
  // while any state is damaged.
  const stacks = await listStacks(env).catch(() => [{ name: recorded, current: true }]);
  const selected = withoutProject(stacks.find(({ current }) => current)?.name ?? defaultStack);
  if (selected === defaultStack) return undefined;
  const { name } = parseStackName(selected);
  // Only the organization differs from the default. Another organization's dev is never what the user means.
  const isDefault = name === defaultStack;
  const advice = "Name the stack with --stack NAME.";
  if (!isStackName(name))
    throw new UserError(`This command cannot use the selected stack, ${selected}. ${advice}`);
  if (isDefault || change === undefined) printNote(`Using the selected stack, ${selected}.`);
  else if (!hasTerminal())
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
