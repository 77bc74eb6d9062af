import { createInterface } from "node:readline/promises";
import type { Writable } from "node:stream";
import { ownCommand } from "../../lib/output/advice.ts";
import { UserError } from "../../lib/system/errors.ts";
import { withOrganization } from "../../lib/pulumi/organization.ts";
import { print } from "../../lib/output/printable.ts";
import { type Stack, stacksThatAreUp } from "./state.ts";

/**
 * Asks the user to confirm the default stack when no stack was named and other stacks are up too.
 *
 * @param question for example `Destroy`; the stack's name follows.
 * @param command the name of the command to suggest.
 * @param unchanged the message printed when the user declines.
 */
export async function confirmDefaultStack(
  { stack, env }: Stack,
  question: string,
  command: string,
  unchanged = "Nothing was removed.",
): Promise<boolean> {
  const fullName = withOrganization(stack);
  const others = (await stacksThatAreUp(env)).filter((name) => name !== fullName);
  if (others.length === 0) return true;
  return await confirmAtTerminal(
    `You did not name a stack. Besides ${fullName}, ${others.join(", ")} ${others.length === 1 ? "is" : "are"} up.`,
    `${question} ${fullName}?`,
    `${unchanged} Name the stack: ${ownCommand(command, `--stack ${stack}`)}.`,
    { unchanged },
  );
}

interface PromptOptions {
  /** Whether the user has already confirmed on the command line. */
  readonly isSure?: boolean;
  /** What the user has to type for yes. Default: `y`. */
  readonly word?: string;
  /** The message printed when the user declines. */
  readonly unchanged?: string;
}

/** @param nonInteractiveError the error when there is no terminal, which says what to run instead. */
export async function confirmAtTerminal(
  summary: string,
  question: string,
  nonInteractiveError: string,
  { isSure = false, word, unchanged = "Nothing was removed." }: PromptOptions = {},
): Promise<boolean> {
  print(summary);
  if (isSure) return true;
  if (!process.stdin.isTTY || !process.stdout.isTTY) throw new UserError(nonInteractiveError);
  if (await ask(question, process.stdout, word)) return true;
  print(unchanged);
  return false;
}

/** @param word what the user has to type for yes. Default: `y`. */
export async function ask(question: string, output: Writable, word?: string): Promise<boolean> {
  const terminal = createInterface({ input: process.stdin, output });
  const hint = word === undefined ? "[y/N]" : `Type ${word} for yes:`;
  const answer = (await terminal.question(`${question} ${hint} `)).trim();
  terminal.close();
  return word === undefined ? /^y(es)?$/i.test(answer) : answer === word;
}
