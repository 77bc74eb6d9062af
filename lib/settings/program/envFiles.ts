/** Reads the files in the setting `envFile` of apps and workloads. Their values are secrets. */
import { maskedVariables } from "../../docker/secrets.ts";
import { onOneLine } from "../../output/printable.ts";
import { unknownString } from "../../naming/resourceTypes.ts";
import type { Report } from "../values/reader.ts";
import { type Assignment, EnvFormatError, parseEnvFile } from "./envFormat.ts";
import { expand } from "./expansion.ts";
import {
  type GroupProgram,
  maxExecBytes,
  type Program,
  type ProgramGroup,
  type ProgramKind,
  programsOf,
} from "./program.ts";
import { isNamedSecret } from "./secretNames.ts";
import { managedVariableErrors } from "./workload.ts";

/** Returns undefined if there is no such file, or if it is not text. */
type TextReader = (path: string) => string | undefined;

type Secrets = Readonly<Record<string, string>>;

/** In MB. Linux passes no more to a program with the default stack size; see execve(2). */
const maxFileSize = 2;

/** Pulumi's preview of many more takes minutes. */
const maxVariables = 10_000;

/** A file that is meant for a shell may have an error in every line. */
const maxErrors = 5;

/**
 * Adds the variables in each program's `envFile` to its `environment`. Variables in the settings take precedence.
 *
 * @param deployed the variables of the state's containers, as `NAME=value`.
 */
export function withEnvFiles<Group extends ProgramGroup>(
  { groups, secrets }: { readonly groups: readonly Group[]; readonly secrets: Secrets },
  readText: TextReader,
  report: Report,
  deployed: ReadonlySet<string> = new Set(),
): Group[] {
  return groups.map((group) =>
    programsOf([group]).reduce((result, found) => {
      const variables = readVariables(found, { secrets, deployed }, readText, report);
      return { ...result, [found.kind]: withVariables(found.program, variables, report) };
    }, group),
  );
}

/** What the last line with a name has set. */
interface FileVariable {
  /** The beginning of a message about its file. */
  readonly subject: string;
  /** Undefined if there is an error. */
  readonly value?: string;
  /** It counts only if no setting overrides the variable. */
  readonly error?: string;
}

interface Context extends Pick<Program, "environment" | "secretEnvironment"> {
  readonly secrets: Secrets;
  readonly deployed?: ReadonlySet<string>;
}

function withVariables(
  program: Program,
  variables: ReadonlyMap<string, FileVariable>,
  report: Report,
): Program {
  const plain = [...variables].filter(([name]) => !Object.hasOwn(program.secretEnvironment, name));
  const effective = plain.filter(([name]) => !Object.hasOwn(program.environment, name));
  const errors = new Set(effective.flatMap(([, { error }]) => error ?? []));
  for (const error of [...errors].slice(0, maxErrors)) report(error);
  const masked = effective.filter(([name, { value = "" }]) => isMasked(name, value));
  const list = masked.length > 0 && { [maskedVariables]: masked.map(([name]) => name).join(" ") };
  const values = Object.fromEntries(plain.map(([name, { value = "" }]) => [name, value]));
  return {
    ...program,
    environment: { ...values, ...program.environment, ...list },
    fileVariables: [...effective.map(([name]) => name), ...Object.keys(list)],
  };
}

/** Short words, short numbers and versions. Masking `production`, `3000` or `1.2.3` would garble every log. */
const ordinaryValue = /^([a-z]{0,11}|[A-Z]{0,11}|True|False|\d{0,5}|v?\d{1,4}(\.\d{1,4}){1,3})$/;

function isMasked(name: string, value: string): boolean {
  return isNamedSecret(name, value) || !ordinaryValue.test(value);
}

/** A reference sees the lines before it, also those of earlier files, and never the shell. */
function readVariables(
  { kind, setting, program }: GroupProgram,
  stack: Pick<Context, "secrets" | "deployed">,
  readText: TextReader,
  report: Report,
): Map<string, FileVariable> {
  const variables = new Map<string, FileVariable>();
  const names: string[] = [];
  for (const path of program.envFile) {
    const subject = `${setting}.envFile has ${path}`;
    const assignments = readEnvFile(path, kind, readText);
    if (typeof assignments === "string") {
      report(`${subject}, ${assignments}`);
      continue;
    }
    for (const assignment of assignments) {
      const { name, template } = assignment;
      if (template === undefined && variables.has(name)) continue;
      variables.set(name, evaluate(subject, assignment, variables, { ...program, ...stack }));
    }
    const assigned = assignments.flatMap(({ name, template }) =>
      template === undefined ? [] : name,
    );
    const checked = kind === "workload" ? [...new Set(assigned)] : [];
    for (const error of managedVariableErrors(`${subject}, and that file`, checked)) report(error);
    // The order is part of the spec that running containers have.
    names.push(...assigned.sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b))));
  }
  return new Map([...names.map((name) => [name, variables.get(name)!] as const), ...variables]);
}

/** An error never quotes the value: what looks like a reference may be the end of a password. */
function evaluate(
  subject: string,
  { name, line, template, isInSingleQuotes }: Assignment,
  earlier: ReadonlyMap<string, FileVariable>,
  { environment, secretEnvironment, secrets, deployed }: Context,
): FileVariable {
  const start = `${subject}, in which line ${line}`;
  if (template === undefined) {
    const error = `${start} has a name without a value, and nothing is taken from the shell; write NAME=value, or remove the line`;
    return { subject, error };
  }
  // A password would lose a character, and lock its program out.
  if (!isInSingleQuotes && template.includes("$$") && deployed?.has(`${name}=${template}`)) {
    const error = `${start} would give ${shown(name)} one $ where it runs with $$; put the value that you mean in single quotes`;
    return { subject, error };
  }
  let error =
    `${start} sets ${shown(name)} with a $ that names no variable of an earlier line, and nothing is taken from the shell; set ` +
    "that variable above, or put the value in single quotes if the $ belongs to it";
  let length = 0;
  const value = expand(template, (other) => {
    const variable = earlier.get(other);
    if (variable === undefined) return undefined;
    if (isOverridden(other, variable, { secretEnvironment, secrets })) {
      error = `${start} takes ${other} from the file, but secretEnvironment overrides it; make ${shown(name)} a secret too`;
      return undefined;
    }
    const found = Object.hasOwn(environment, other) ? environment[other] : variable.value;
    if (found === undefined) error = variable.error!;
    // One line can have many references to a large value.
    length += found?.length ?? 0;
    return length > maxExecBytes ? "" : found;
  });
  if (value === undefined) return { subject, error };
  if (Math.max(length, Buffer.byteLength(`${name}=${value}`)) <= maxExecBytes)
    return { subject, value };
  return {
    subject,
    error: `${start} sets ${shown(name)}, which must be smaller than 128 kB; pass large data with files`,
  };
}

/** Whether a secret gives a variable another value than the file does. */
function isOverridden(
  name: string,
  { value }: FileVariable,
  { secretEnvironment, secrets }: Pick<Context, "secretEnvironment" | "secrets">,
): boolean {
  if (!Object.hasOwn(secretEnvironment, name)) return false;
  return ![value, unknownString].includes(secrets[secretEnvironment[name]!]);
}

/** Returns the file's lines, or the end of an error message. */
function readEnvFile(path: string, kind: ProgramKind, readText: TextReader): Assignment[] | string {
  const text = readText(path);
  if (text === undefined)
    return "but that file is missing or is not in UTF-8; correct the path, or save it in UTF-8";
  const advice = `give the ${kind} large data with files`;
  const megabytes = Buffer.byteLength(text) / 2 ** 20;
  if (megabytes > maxFileSize) {
    return `which has ${Math.ceil(megabytes)} MB, but must have at most ${maxFileSize} MB; ${advice}`;
  }
  try {
    const assignments = parseEnvFile(text);
    const { size } = new Set(assignments.map(({ name }) => name));
    return size > maxVariables
      ? `which has ${size} variables, but must have at most ${maxVariables}; ${advice}`
      : assignments;
  } catch (error) {
    if (error instanceof EnvFormatError) return `in which ${error.message}`;
    throw error;
  }
}

/** Warns of the variables that a secret overrides with another value, as after a password was changed only in the file. */
export function overriddenWarnings(
  found: GroupProgram,
  secrets: Secrets,
  readText: TextReader,
): string[] {
  const { secretEnvironment } = found.program;
  return [...readVariables(found, { secrets }, readText, () => undefined)]
    .filter(
      ([name, variable]) =>
        !variable.error && isOverridden(name, variable, { secretEnvironment, secrets }),
    )
    .map(([name, { subject }]) => {
      const secret = secretEnvironment[name]!;
      return (
        `${subject}, whose ${name} has no effect: the secret ${secret} overrides it with another value. ` +
        `Change secrets.${secret}, or remove the line.`
      );
    });
}

function shown(name: string): string {
  return onOneLine(name.slice(0, 100));
}
