/** Input, output and error handling shared by the helper scripts in `programs`. */
import { text } from "node:stream/consumers";
import { clientEngine, type Engine } from "../docker/engine.ts";
import { adviseForStack } from "../pulumi/organization.ts";
import { print, printable } from "../output/printable.ts";
import { type Labels, stackLabel } from "../naming/labels.ts";

/**
 * Runs a helper script's main function, and prints its result as JSON or its error message. Errors also go to standard
 * output: Pulumi shows a command's standard error while it runs, and all of its output when it fails.
 */
export async function printResult(main: () => unknown): Promise<void> {
  try {
    const result = await main();
    if (result !== undefined) print(JSON.stringify(result));
  } catch (error) {
    print(error instanceof Error ? printable(error.message) : String(error));
    process.exitCode = 1;
  }
}

type Command = (engine: Engine, input: never) => unknown;

/**
 * Runs a helper script with the engine that Pulumi has put into its environment, and the JSON on its standard input. If it
 * has subcommands, the first argument selects one.
 */
export function runWithStdinInput(
  handler: Command | Readonly<Record<string, Command>>,
): Promise<void> {
  return printResult(async () => {
    const input = withStackNoted(JSON.parse(await text(process.stdin))) as never;
    const command = typeof handler === "function" ? handler : handler[process.argv[2] ?? ""];
    if (command) return await command(clientEngine(), input);
    throw new Error(`The command must be one of ${Object.keys(handler).join(", ")}.`);
  });
}

/** Plain Pulumi does not tell a command its stack, which the advice in error messages has to name. The labels have it. */
function withStackNoted(input: unknown): unknown {
  const stack = (input as { readonly labels?: Partial<Labels> } | null)?.labels?.[stackLabel];
  if (stack !== undefined) adviseForStack(stack);
  return input;
}

/** The output of the command's previous run, which the provider passes in a variable; `initial` on the first run. */
export function lastResult<Result>(initial: Result): Result {
  const { PULUMI_COMMAND_STDOUT: text } = process.env;
  return text === undefined ? initial : (JSON.parse(text) as Result);
}

export function inputFrom(variable: string): unknown {
  const value = process.env[variable];
  if (value === undefined) throw new Error(`The environment variable ${variable} is not set.`);
  return withStackNoted(JSON.parse(value));
}
