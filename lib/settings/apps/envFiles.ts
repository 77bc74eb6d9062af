/** Reads the files in the setting `envFile` of apps. */
import { parseEnv } from "node:util";
import type { Report } from "../values/reader.ts";
import type { AppGroup } from "./groups.ts";

/**
 * Adds the variables in each app's `envFile` to its `environment`. Variables in the settings take precedence.
 *
 * @param readText returns undefined if there is no such file, or if it is not text.
 */
export function withEnvFiles(
  groups: readonly AppGroup[],
  readText: (path: string) => string | undefined,
  report: Report,
): AppGroup[] {
  return groups.map((group) => {
    const { name, app } = group;
    if (app === undefined || app.envFile.length === 0) return group;
    const fromFiles = app.envFile.flatMap((file) => {
      const variables = parseEnvFile(readText(file));
      if (typeof variables !== "string") return variables;
      report(`groups.${name}.app.envFile has ${file}, ${variables}`);
      return [];
    });
    const plain = fromFiles.filter(([variable]) => !Object.hasOwn(app.secretEnvironment, variable));
    const environment = { ...Object.fromEntries(plain), ...app.environment };
    return { ...group, app: { ...app, environment } };
  });
}

/** Returns the variables, or the end of an error message. The message never quotes the file, which may have passwords. */
function parseEnvFile(text: string | undefined): [string, string][] | string {
  if (text === undefined) return "but there is no such file in UTF-8; name another";
  const variables = Object.entries(parseEnv(text.replace(/^\uFEFF/, ""))) as [string, string][];
  return variables.some(([name]) => /\s/.test(name))
    ? "in which a line is not NAME=value, a comment or empty; fix or remove that line"
    : variables;
}
