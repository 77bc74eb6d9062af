/** Argument parsing and error handling shared by the GitHub scripts. */
import { readFile } from "node:fs/promises";
import { inspect, parseArgs, type ParseArgsConfig } from "node:util";
import { argumentProblem, UserError } from "../../lib/system/errors.ts";
import { printNote } from "../../lib/output/printable.ts";

/** A required and an optional string option. */
export const needed = { type: "string", default: "" } as const;
export const text = { type: "string" } as const;

/** A script's `parseArgs` configuration and usage line. */
type ProgramLine = Pick<ParseArgsConfig, "allowPositionals"> & {
  readonly usage: string;
  readonly options: NonNullable<ParseArgsConfig["options"]>;
};

/** @throws UserError for an unknown or missing argument. */
export function parseProgramLine<const Line extends ProgramLine>(
  { usage, ...line }: Line,
  args: readonly string[],
) {
  let parsed;
  try {
    parsed = parseArgs({ ...line, args: [...args] });
  } catch (error) {
    throw new UserError(`${argumentProblem(error)} Usage: ${usage}`);
  }
  const values = parsed.values as Readonly<Record<string, unknown>>;
  const missing = Object.keys(line.options).find(
    (name) => line.options[name]!.default === "" && !values[name],
  );
  if (missing !== undefined) throw new UserError(`--${missing} is missing. Usage: ${usage}`);
  return parsed;
}

/** Runs a script. The message of a UserError is printed; every other error is a bug. */
export async function program<const Line extends ProgramLine>(
  line: Line,
  work: (parsed: ReturnType<typeof parseProgramLine<Line>>) => void | Promise<void>,
): Promise<void> {
  try {
    await work(parseProgramLine(line, process.argv.slice(2)));
  } catch (error) {
    printNote(error instanceof UserError ? `error: ${error.message}` : inspect(error));
    process.exitCode = 1;
  }
}

export async function readOptionFile(option: string, file: string): Promise<string> {
  return await readFile(file, "utf8").catch((error: unknown) => {
    throw new UserError(
      `${option} is "${file}", which cannot be read: ${(error as Error).message}`,
    );
  });
}

/** The pattern of each option, and its description for error messages. */
const optionFormats = {
  // The URL is embedded in a Markdown comment.
  "run-url": [
    /^https?:\/\/[^\s()<>]+$/,
    "an address that begins with https:// and has no spaces or brackets",
  ],
  commit: [/^[0-9a-f]{40}$/, "the 40 digits of a commit's hash"],
  "pull-request": [/^[1-9]\d{0,9}$/, "the number of a pull request"],
} as const;

/** Checks an option that may be missing, but not empty. */
export function checked<T extends string | undefined>(
  option: keyof typeof optionFormats,
  value: T,
): T {
  const [pattern, allowed] = optionFormats[option];
  if (value === undefined || pattern.test(value)) return value;
  throw new UserError(`--${option} must be ${allowed}, but is "${value}".`);
}
