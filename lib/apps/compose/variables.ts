/** Converts a service's variables, secrets and commands. No password remains in the result. */
import { basename } from "node:path/posix";
import { readText } from "../../host/localFiles.ts";
import { shellQuote } from "../../host/shellQuote.ts";
import { noCheck } from "../../settings/commands.ts";
import { isSecretName } from "../../settings/strings.ts";
import { secretsFolder, shell } from "../entrypoint.ts";
import type { Conversion, Service, WrittenApp } from "./conversion.ts";
import type { ComposeHealthCheck, ComposeReference } from "./model.ts";

/** @param release the command of a one-shot service that this one waits for. Default: none. */
export function convertVariables(
  conversion: Conversion,
  service: Service,
  release?: readonly string[],
): WrittenApp {
  const { secrets } = conversion;
  const { compose, group, note } = service;
  const environment: Record<string, string> = {};
  const secretEnvironment: Record<string, string> = {};
  const unset: string[] = [];
  for (const [name, value] of Object.entries(compose.environment ?? {})) {
    if (value === null) {
      unset.push(name);
    } else if (!secrets.isSecret(name, value)) {
      environment[name] = value;
    } else if (/^[a-zA-Z_]\w*$/.test(name)) {
      secretEnvironment[name] = secrets.add(name, value);
    } else {
      note(
        "environment",
        `${name} is not set: it is a secret, and a secret's variable can have only letters, digits and _.`,
      );
    }
  }
  if (unset.length > 0)
    note("environment", `these have no value here, and are not set: ${unset.join(", ")}.`);

  const variableFor = (password: string): string => {
    const secret = secrets.add(`${group}_password`, password);
    const variable =
      Object.keys(secretEnvironment).find((name) => secretEnvironment[name] === secret) ??
      `SECRET_${secret.toUpperCase().replaceAll(/\W/g, "_")}`;
    secretEnvironment[variable] = secret;
    return variable;
  };
  const hidePasswords = (key: string, command: readonly string[] | null | undefined) => {
    const passwords = secrets.passwordsIn(command?.join(" ") ?? "");
    if (!command || passwords.length === 0) return command ?? undefined;
    note(
      key,
      "has a password, so it now runs through /bin/sh, which reads that from a secret. Check that it still works.",
    );
    const words = command.map((word) => shellWord(word, passwords, variableFor));
    return [shell, "-c", `exec ${words.join(" ")} "$@"`, "sh"];
  };

  // An empty entrypoint removes the image's, so the command is the whole program.
  const hasNoEntrypoint = compose.entrypoint?.every((word) => word === "") ?? false;
  const [entrypoint, command] = hasNoEntrypoint
    ? [compose.command, undefined]
    : [compose.entrypoint, compose.command];
  // Wrapped together, since a password may follow its option across the two.
  const isJoined =
    entrypoint && command && secrets.passwordsIn([...entrypoint, ...command].join(" ")).length > 0;
  const check = checkOf(compose.healthcheck);
  const hiddenCheck = hidePasswords("healthcheck", check);
  return {
    entrypoint: hidePasswords("entrypoint", isJoined ? [...entrypoint, ...command] : entrypoint),
    command: isJoined ? undefined : hidePasswords("command", command),
    release: hidePasswords("depends_on", release),
    checkCommand: hiddenCheck && asWritten(hiddenCheck),
    environment,
    secretEnvironment,
    secrets: convertSecrets(conversion, service, compose.secrets),
  };
}

function checkOf({ test: [kind, ...words] = [], disable }: ComposeHealthCheck = {}):
  string[] | undefined {
  if (disable === true || kind === "NONE") return [noCheck];
  if (kind === undefined) return undefined;
  return kind === "CMD-SHELL" ? [shell, "-c", words.join(" ")] : words;
}

/** The shortest form of a `checkCommand`. */
function asWritten(command: readonly string[]): string | readonly string[] {
  const [program, flag, script, ...rest] = command;
  if (program === noCheck) return noCheck;
  return program === shell && flag === "-c" && script !== undefined && rest.length === 0
    ? script
    : command;
}

/** Quotes an argument for a shell, with variables in place of the passwords. */
export function shellWord(
  word: string,
  passwords: readonly string[],
  variableFor: (password: string) => string,
): string {
  const password = passwords.find((candidate) => word.includes(candidate));
  if (password === undefined) return /^[\w./:=-]+$/.test(word) ? word : shellQuote(word);
  return word
    .split(password)
    .map((part) => part && shellWord(part, passwords, variableFor))
    .join(`"\${${variableFor(password)}}"`);
}

/** Returns the names of the secrets. An app finds a secret by its file's name, so each keeps the name that it has there. */
export function convertSecrets(
  { project, secrets }: Conversion,
  { note }: Service,
  references: readonly ComposeReference[] = [],
): string[] {
  return references.flatMap(({ source, target = source }) => {
    const { file, environment = "" } = project.secrets?.[source] ?? {};
    const value = file === undefined ? process.env[environment] : readText(file);
    const name = basename(target);
    const reason = [
      !value && "its value is external, missing or not text",
      (![name, `${secretsFolder}/${name}`].includes(target) || !isSecretName(name)) &&
        `secrets are files directly in ${secretsFolder}`,
      (secrets.values.get(name) ?? value) !== value && "another secret has that name",
    ].find(Boolean);
    if (reason) {
      note("secrets", `${source} is left out: ${reason}.`);
      return [];
    }
    secrets.values.set(name, value!);
    return name;
  });
}
