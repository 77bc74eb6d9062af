/** What the programs of the folder `programs` share: their input, and how they end. */
import { text } from "node:stream/consumers";
import { parseJson } from "./json.ts";
import { print, printable } from "./printable.ts";

/**
 * Runs a program's main function. Prints its result as JSON, or the message of its error. That goes to standard output as
 * well: Pulumi shows what a command has written to standard error while it runs, and when it fails all of its output.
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

type Work = (input: never) => unknown;

/** Runs a program with the JSON of its standard input; if it has several commands, that of its first argument. */
export function answerInput(work: Work | Readonly<Record<string, Work>>): Promise<void> {
  return printResult(async () => {
    const input = JSON.parse(await text(process.stdin)) as never;
    return await (typeof work === "function" ? work : commandAmong(work))(input);
  });
}

function commandAmong(works: Readonly<Record<string, Work>>): Work {
  const [, , command = "missing"] = process.argv;
  const names = Object.keys(works);
  if (names.includes(command)) return works[command]!;
  const allowed = new Intl.ListFormat("en-GB").format(names);
  throw new Error(`The command is ${command}; allowed are ${allowed}.`);
}

/** What the command's last run has printed, which its provider puts into a variable; in the first run `first`. */
export function lastResult<Result>(first: Result): Result {
  const { PULUMI_COMMAND_STDOUT: text } = process.env;
  return text === undefined ? first : (JSON.parse(text) as Result);
}

export function inputFrom(variable: string): unknown {
  const value = process.env[variable];
  if (value === undefined)
    throw new Error(
      `The environment variable ${variable} is not set; set it to the program's input as JSON.`,
    );
  const input = parseJson(value);
  if (input !== undefined) return input;
  throw new Error(`The environment variable ${variable} is not JSON: ${value.slice(0, 200)}`);
}
