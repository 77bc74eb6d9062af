/** Reads the files in the setting `envFile` of apps. */
import { onOneLine } from "../../host/printable.ts";
import type { Report } from "../values/reader.ts";
import { type EnvFile, EnvFormatError, parseEnvFile } from "./envFormat.ts";
import type { AppGroup } from "./groups.ts";

/** Returns undefined if there is no such file, or if it is not text. */
type TextReader = (path: string) => string | undefined;

/** In MB. Linux passes no more to a program with the default stack size; see execve(2). */
const maxFileSize = 2;

/** In kB, for a variable with its name; see MAX_ARG_STRLEN in execve(2). */
const maxVariableSize = 128;

/** Pulumi's preview of many more takes minutes. */
const maxVariables = 10_000;

/** Adds the variables in each app's `envFile` to its `environment`. Variables in the settings take precedence. */
export function withEnvFiles(
  groups: readonly AppGroup[],
  readText: TextReader,
  report: Report,
): AppGroup[] {
  return groups.map((group) => {
    const { name, app } = group;
    if (app === undefined || app.envFile.length === 0) return group;
    const fromFiles = app.envFile.flatMap((path) => {
      const file = readEnvFile(path, readText);
      if (typeof file !== "string") return byName(file.variables);
      report(`groups.${name}.app.envFile has ${path}, ${file}`);
      return [];
    });
    const plain = fromFiles.filter(([variable]) => !Object.hasOwn(app.secretEnvironment, variable));
    const environment = { ...Object.fromEntries(plain), ...app.environment };
    return { ...group, app: { ...app, environment } };
  });
}

/** The order is part of a container's spec: another one would replace the apps that are running. */
function byName(variables: EnvFile["variables"]): [string, string][] {
  return [...variables].sort(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
}

/** Returns the file, or the end of an error message. */
function readEnvFile(path: string, readText: TextReader): EnvFile | string {
  const text = readText(path);
  if (text === undefined)
    return "but that file is missing or is not in UTF-8; correct the path, or save it in UTF-8";
  const advice = "give the app large data with files";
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
export function envFileWarnings({ name: group, app }: AppGroup, readText: TextReader): string[] {
  if (app === undefined) return [];
  return app.envFile.flatMap((path) => {
    const file = readEnvFile(path, readText);
    if (typeof file === "string") return [];
    const subject = `groups.${group}.app.envFile has ${path}`;
    const names = file.unexpanded.filter(
      (name) => app.environment[name] === file.variables.get(name),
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

function shown(name: string): string {
  return onOneLine(name.slice(0, 100));
}
