/** Parses a command's arguments. */
import { resolve } from "node:path";
import { parseArgs, type ParseArgsOptionsConfig } from "node:util";
import { argumentProblem, UserError } from "../../lib/system/errors.ts";
import { parseStackName } from "../../lib/pulumi/organization.ts";
import { isInOtherProgram } from "../../lib/pulumi/usage.ts";
import { allowedStackNames, isStackName, project } from "../../lib/naming/names.ts";
import { formatFlag } from "../commandLines/help.ts";
import type { CommandLine, Condition, Option, Options } from "../commandLines/types.ts";
import { defaultStack } from "./selection.ts";

export interface Arguments<Own = Options> {
  /** The short name. */
  readonly stack: string;
  /** Its organization in Pulumi Cloud. Default: Pulumi's default organization. */
  readonly organization?: string | undefined;
  /** Whether the user chose the stack, by the option, by `PULUMI_STACK` or by selecting it; if not, it is `dev`. */
  readonly isNamed: boolean;
  readonly positionals: readonly string[];
  readonly options: {
    readonly [Name in keyof Own]: Own[Name] extends { multiple: true }
      ? readonly string[]
      : Own[Name] extends { value: string }
        ? string | undefined
        : boolean | undefined;
  };
}

const stackHelp = "default: PULUMI_STACK, else in a terminal the stack that you selected, else dev";

export const commonOptions: Options = {
  ...(isInOtherProgram()
    ? { cluster: { value: "NAME", help: "the cluster, for example app; default: the only one" } }
    : { stack: { value: "NAME", help: stackHelp } }),
  help: { help: "prints this help" },
};

export function holds(condition: Condition | undefined, { options }: Arguments): boolean {
  return condition === true || condition?.(options) === true;
}

export function parseCommandLine<const Own extends Options>(
  line: CommandLine<Own>,
  args: readonly string[],
): Arguments<Own> | "help" {
  const { values, positionals } = parse(line, args);
  const { help: isHelp, stack, cluster: stackName = stack, ...options } = values;
  if (isHelp === true) return "help";
  const { positionals: expected = [] } = line;
  const surplus = expected.at(-1)?.endsWith("...]") ? undefined : positionals[expected.length];
  if (surplus !== undefined) throw usageError(line, `Unexpected argument "${surplus}".`);
  const missing = expected[positionals.length];
  if (missing?.startsWith("[") === false) throw usageError(line, `${missing} is missing.`);
  return {
    ...stackOf(stackName as string | undefined),
    positionals,
    options: options as Arguments<Own>["options"],
  };
}

/** The stack's name from the option, or else from `PULUMI_STACK`, as in Pulumi. */
function stackOf(
  stackOption: string | undefined,
): Pick<Arguments, "stack" | "organization" | "isNamed"> {
  if (isInOtherProgram()) return { stack: stackOption ?? "", isNamed: stackOption !== undefined };
  const named = stackOption ?? (process.env["PULUMI_STACK"] || undefined);
  const source = stackOption === undefined ? "PULUMI_STACK" : "The stack's name";
  return { ...splitName(named ?? defaultStack, source), isNamed: named !== undefined };
}

export function splitName(text: string, source: string): Pick<Arguments, "stack" | "organization"> {
  const { organization, project: namedProject = project, name } = parseStackName(text);
  if (!isStackName(name))
    throw new UserError(`${source} must consist of ${allowedStackNames}, but is "${name}".`);
  if (namedProject !== project)
    throw new UserError(
      `${source} must be NAME, ORG/NAME or ORG/${project}/NAME, but is "${text}".`,
    );
  return { stack: name, ...(organization !== undefined && { organization }) };
}

/** A path relative to the folder in which the user typed the command. */
export function resolveUserPath(path: string): string {
  return resolve(process.env["INIT_CWD"] ?? process.cwd(), path);
}

function parse(line: CommandLine, args: readonly string[]) {
  const options: ParseArgsOptionsConfig = {};
  for (const [name, { value, multiple = false }] of optionsOf(line)) {
    options[name] = {
      type: value === undefined ? "boolean" : "string",
      multiple,
      ...(multiple && { default: [] }),
      ...(name === "stack" && { short: "s" }),
    };
  }
  try {
    // The parser mistakes a negative number for an option, so prefix it with NUL, which no argument can contain.
    const escapedArgs = args.map((arg) => arg.replace(/^(?=-\.?\d)/, "\0"));
    const config = {
      args: escapedArgs,
      options,
      allowPositionals: true,
      allowNegative: true,
    } as const;
    const parsed = parseArgs(config);
    return JSON.parse(JSON.stringify(parsed), (_, value: unknown) =>
      typeof value === "string" ? value.replace("\0", "") : value,
    ) as typeof parsed;
  } catch (error) {
    throw usageError(line, argumentProblem(error));
  }
}

function usageError(line: CommandLine, message: string): UserError {
  const flags = optionsOf(line).map(([name, option]) => formatFlag(name, option));
  const names = [...(line.positionals ?? []), ...flags];
  return new UserError(`${message} The command accepts ${names.join(", ")}.`);
}

export function optionsOf(line: CommandLine): [name: string, Option][] {
  return Object.entries({ ...line.options, ...commonOptions });
}
