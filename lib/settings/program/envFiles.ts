/** Reads the files in the setting `envFile` of apps and workloads. Their values are secrets. */
import { maskedVariables } from "../../docker/secrets.ts";
import { onOneLine } from "../../output/printable.ts";
import { unknownString } from "../../naming/resourceTypes.ts";
import type { Secrets } from "../secrets.ts";
import type { Report } from "../values/reader.ts";
import { type Assignment, EnvFormatError, parseEnvFile } from "./envFormat.ts";
import { expand } from "./expansion.ts";
import {
  execBytes,
  execRoom,
  type GroupProgram,
  maxExecBytes,
  type Program,
  type ProgramGroup,
  programsOf,
} from "./program.ts";
import { isNamedSecret } from "./secretNames.ts";
import { managedVariableErrors } from "./workload.ts";

/** Returns undefined if there is no such file, or if it is not text. */
type TextReader = (path: string) => string | undefined;

/** In MB. Linux passes no more to a program. */
const maxFileSize = 2;

/** Pulumi's preview of many more takes minutes. */
const maxVariables = 10_000;

const sizeAdvice = "pass large data with files";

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
      return { ...result, [found.kind]: withVariables(found.program, variables, secrets, report) };
    }, group),
  );
}

/** What the last line with a name has set. */
interface FileVariable {
  /** The beginning of a message about its file. */
  readonly subject: string;
  readonly line: number;
  /**
   * Undefined if there is an error. Node.js copies the parts of a joined string only when it is read, so nothing may read
   * all values before {@link sizeError} has accepted them: a small file can expand to gigabytes.
   */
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
  secrets: Secrets,
  report: Report,
): Program {
  const plain = [...variables].filter(([name]) => !Object.hasOwn(program.secretEnvironment, name));
  const effective = plain.filter(([name]) => !Object.hasOwn(program.environment, name));
  const errors = new Set(effective.flatMap(([, { error }]) => error ?? []));
  for (const error of [...errors].slice(0, maxErrors)) report(error);
  const tooLarge = sizeError(effective, execRoom(program, secrets));
  if (tooLarge !== undefined) {
    report(tooLarge);
    return program;
  }
  const masked = effective.filter(([name, { value = "" }]) => isMasked(name, value));
  const list = maskLists(masked.map(([name]) => name));
  const values = Object.fromEntries(plain.map(([name, { value = "" }]) => [name, value]));
  return {
    ...program,
    environment: { ...values, ...program.environment, ...list },
    fileVariables: [...effective.map(([name]) => name), ...Object.keys(list)],
  };
}

/** Names the first line that a container cannot be started with. */
function sizeError(variables: readonly [string, FileVariable][], room: number): string | undefined {
  const byFile = Map.groupBy(variables, ([, { subject }]) => subject);
  const inOrder = [...byFile.values()].flatMap((own) =>
    own.sort(([, a], [, b]) => a.line - b.line),
  );
  for (const [name, { subject, line, value = "" }] of inOrder) {
    const start = `${subject}, in which line ${line}`;
    if (Buffer.byteLength(`${name}=${value}`) > maxExecBytes) return tooLong(start, name);
    // The name may be in a mask list too.
    room -= execBytes(`${name}=${value} ${name}`);
    if (room < 0)
      return `${start} brings the expanded variables above the limit of 1.8 MB; ${sizeAdvice}`;
  }
  return undefined;
}

const tooLong = (start: string, name: string): string =>
  `${start} sets ${shown(name)}, which must be smaller than 128 kB; ${sizeAdvice}`;

/** The variables that list these names. Each is filled up, because another split would replace running containers. */
function maskLists(names: readonly string[]): Record<string, string> {
  const lists: Record<string, string> = {};
  let [key, bytes] = [maskedVariables, 0];
  for (const name of names) {
    const size = Buffer.byteLength(name) + 1;
    if (key.length + bytes + size > maxExecBytes)
      [key, bytes] = [`${maskedVariables}_${Object.keys(lists).length + 1}`, 0];
    lists[key] = bytes === 0 ? name : `${lists[key]!} ${name}`;
    bytes += size;
  }
  return lists;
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
    const assignments = readEnvFile(path, readText);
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
    return { subject, line, error };
  }
  // A password would lose a character, and lock its program out.
  if (!isInSingleQuotes && template.includes("$$") && deployed?.has(`${name}=${template}`)) {
    const error = `${start} would give ${shown(name)} one $ where it runs with $$; put the value that you mean in single quotes`;
    return { subject, line, error };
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
  if (value === undefined) return { subject, line, error };
  if (Math.max(length, value.length) <= maxExecBytes) return { subject, line, value };
  return { subject, line, error: tooLong(start, name) };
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
function readEnvFile(path: string, readText: TextReader): Assignment[] | string {
  const text = readText(path);
  if (text === undefined)
    return "but that file is missing or is not in UTF-8; correct the path, or save it in UTF-8";
  const megabytes = Buffer.byteLength(text) / 2 ** 20;
  if (megabytes > maxFileSize) {
    return `which has ${Math.ceil(megabytes)} MB, but must have at most ${maxFileSize} MB; ${sizeAdvice}`;
  }
  try {
    const assignments = parseEnvFile(text);
    const { size } = new Set(assignments.map(({ name }) => name));
    return size > maxVariables
      ? `which has ${size} variables, but must have at most ${maxVariables}; ${sizeAdvice}`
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
