/** Reads the files in the setting `envFile` of apps and workloads. */
import { onOneLine } from "../../host/printable.ts";
import { unknownString } from "../../naming/resourceTypes.ts";
import type { Report } from "../values/reader.ts";
import { type EnvFile, EnvFormatError, parseEnvFile } from "./envFormat.ts";
import { type GroupProgram, type ProgramGroup, type ProgramKind, programsOf } from "./program.ts";
import { managedVariableErrors } from "./workload.ts";

/** Returns undefined if there is no such file, or if it is not text. */
type TextReader = (path: string) => string | undefined;

/** In MB. Linux passes no more to a program with the default stack size; see execve(2). */
const maxFileSize = 2;

/** In kB, for a variable with its name; see MAX_ARG_STRLEN in execve(2). */
const maxVariableSize = 128;

/** Pulumi's preview of many more takes minutes. */
const maxVariables = 10_000;

/** Adds the variables in each program's `envFile` to its `environment`. Variables in the settings take precedence. */
export function withEnvFiles<Group extends ProgramGroup>(
  groups: readonly Group[],
  readText: TextReader,
  report: Report,
): Group[] {
  return groups.map((group) =>
    programsOf([group]).reduce((result, found) => {
      const environment = environmentOf(found, readText, report);
      return { ...result, [found.kind]: { ...found.program, environment } };
    }, group),
  );
}

function environmentOf(
  { kind, setting, program }: GroupProgram,
  readText: TextReader,
  report: Report,
): Record<string, string> {
  const fromFiles = program.envFile.flatMap((path) => {
    const subject = `${setting}.envFile has ${path}`;
    const file = readEnvFile(path, kind, readText);
    if (typeof file === "string") {
      report(`${subject}, ${file}`);
      return [];
    }
    const names = kind === "workload" ? [...file.variables.keys()] : [];
    for (const error of managedVariableErrors(`${subject}, and that file`, names)) report(error);
    return byName(file.variables);
  });
  const plain = fromFiles.filter(([name]) => !Object.hasOwn(program.secretEnvironment, name));
  return { ...Object.fromEntries(plain), ...program.environment };
}

/** The order is part of a container's spec: another one would replace those that are running. */
function byName(variables: EnvFile["variables"]): [string, string][] {
  return [...variables].sort(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
}

/** Returns the file, or the end of an error message. */
function readEnvFile(path: string, kind: ProgramKind, readText: TextReader): EnvFile | string {
  const text = readText(path);
  if (text === undefined)
    return "but that file is missing or is not in UTF-8; correct the path, or save it in UTF-8";
  const advice = `give the ${kind} large data with files`;
  const megabytes = Buffer.byteLength(text) / 2 ** 20;
  if (megabytes > maxFileSize) {
    return `which has ${Math.ceil(megabytes)} MB, but must have at most ${maxFileSize} MB; ${advice}`;
  }
  try {
    const file = parseEnvFile(text);
    const { size } = file.variables;
    if (size > maxVariables) {
      return `which has ${size} variables, but must have at most ${maxVariables}; ${advice}`;
    }
    const [tooLarge] =
      [...file.variables].find(
        (variable) => Buffer.byteLength(variable.join("=")) >= maxVariableSize * 1024,
      ) ?? [];
    return tooLarge === undefined
      ? file
      : `in which ${shown(tooLarge)} must be smaller than ${maxVariableSize} kB; ${advice}`;
  } catch (error) {
    if (error instanceof EnvFormatError) return `in which ${error.message}`;
    throw error;
  }
}

/** Variables beyond this number are counted instead of named. */
const maxNamed = 5;

/** Warns of the variables to which Docker Compose would give another value. */
export function envFileWarnings(
  { kind, setting, program }: GroupProgram,
  readText: TextReader,
): string[] {
  return program.envFile.flatMap((path) => {
    const file = readEnvFile(path, kind, readText);
    if (typeof file === "string") return [];
    const subject = `${setting}.envFile has ${path}`;
    const names = file.unexpanded.filter(
      (name) => program.environment[name] === file.variables.get(name),
    );
    const more = names.length > maxNamed ? ` and ${names.length - maxNamed} more` : "";
    return [
      names.length > 0 &&
        `${subject}, in which Docker Compose would expand the $ in ${names.slice(0, maxNamed).map(shown).join(", ")}${more}. ` +
          "Here nothing is expanded. Write the value out, or put it in single quotes if the $ belongs to it.",
      file.hasNameAlone &&
        `${subject}, in which a line has a name without a value. Docker Compose would take the value from your shell, but ` +
          "here the line sets nothing. Write NAME=value, or remove the line.",
    ].filter((warning) => warning !== false);
  });
}

/** Warns of the variables that a secret overrides with another value, as after a password was changed only in the file. */
export function overriddenWarnings(
  { kind, setting, program }: GroupProgram,
  secrets: Readonly<Record<string, string>>,
  readText: TextReader,
): string[] {
  const files = program.envFile.flatMap((path) => {
    const file = readEnvFile(path, kind, readText);
    return typeof file === "string" ? [] : { path, ...file };
  });
  return Object.entries(program.secretEnvironment).flatMap(([name, secret]) => {
    const file = files.findLast(({ variables }) => variables.has(name));
    if (file === undefined || file.unexpanded.includes(name)) return [];
    if ([file.variables.get(name), unknownString].includes(secrets[secret])) return [];
    return (
      `${setting}.envFile has ${file.path}, whose ${name} has no effect: the secret ${secret} overrides it with another value. ` +
      `Change secrets.${secret}, or remove the line.`
    );
  });
}

function shown(name: string): string {
  return onOneLine(name.slice(0, 100));
}
