import { byUsage, configCommand } from "../output/advice.ts";
import { isMap, parseJson } from "../system/json.ts";
import type { SettingsReader } from "./values/reader.ts";
import { plainText } from "./values/strings.ts";

/** The values of the `secrets` setting, by name. */
export type Secrets = Readonly<Record<string, string>>;

/** Reads the `secrets` setting. Error messages never contain its values. */
export function readSecrets(reader: SettingsReader, key: string): Secrets {
  const values = parseJson(reader.textOf(key) ?? "{}");
  if (!isMap(values)) {
    reader.report(`${key} is not a map; set each value with ${setSecret("NAME")}`);
    return {};
  }
  return Object.fromEntries(
    Object.entries(values).flatMap(([name, value]) => {
      if (!isSecretName(name)) {
        reader.report(
          `${key} has the name ${JSON.stringify(name)}, but a name must be made of letters, digits, dots, dashes and underscores`,
        );
      } else if (plainText(value) === undefined) {
        reader.report(`${key}.${name} is not a string; set it with ${setSecret(name)}`);
      } else {
        return [[name, plainText(value)!]];
      }
      return [];
    }),
  );
}

export function isSecretName(text: string): boolean {
  return /^[\w.-]+$/.test(text);
}

/** The error for entries that are not encrypted. */
export function plainSecretsError(names: readonly string[]): string {
  return (
    `secrets has ${names.join(", ")} in plain text, where anybody who can read the stack's configuration can see it; ` +
    `choose another value, and set it with ${setSecret(names[0]!)}`
  );
}

/** A secret's key for `--path`, in which an unquoted dot begins a nested map. */
export function secretPath(name: string): string {
  return name.includes(".") ? `'secrets["${name}"]'` : `secrets.${name}`;
}

/** The command that sets a secret. It reads standard input, because other users can see a process's arguments. */
export function setSecret(name: string): string {
  return byUsage(
    `\`${configCommand("set", `--secret --path ${secretPath(name)}`)}\``,
    `\`secrets.${name}\``,
  );
}
