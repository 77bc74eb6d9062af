/** Converts a service's variables and secrets. Nothing private remains in the result. */
import { basename } from "node:path/posix";
import { isMap } from "../../system/json.ts";
import { readText, sizeOf } from "../../system/localFiles.ts";
import { isSecretName } from "../../settings/secrets.ts";
import { secretsFolder } from "../../docker/secrets.ts";
import { type Conversion, isStorable, projectPath, type Service } from "./conversion.ts";
import { servicesIn, variablesIn } from "./inputs.ts";
import { referencesIn } from "./literals.ts";
import type { ComposeReference } from "./model.ts";
import { mayFreeze } from "./mounts.ts";

export interface Variables {
  readonly environment: Readonly<Record<string, string>>;
  readonly envFile: readonly string[];
  /** The variables that `environment` and `envFile` set, as `NAME=value`. */
  readonly unencrypted: readonly string[];
  /** The commands of the service add the variables for their private values. */
  readonly secretEnvironment: Map<string, string>;
}

export function convertVariables({ secrets, literals }: Conversion, service: Service): Variables {
  const { environment: values = {}, env_file: envFiles = [] } = service.compose;
  // A file can stay unless it would set a variable that Compose does not set.
  const files = envFiles
    .map(({ path }) => ({ path, variables: Object.entries(variablesIn(path)) }))
    .filter(
      ({ variables }) =>
        variables.length > 0 && variables.every(([name]) => typeof values[name] === "string"),
    );
  const inFiles = new Map(files.flatMap(({ variables }) => variables));
  const kept: [string, string][] = [];
  const environment = new Map<string, string>();
  const secretEnvironment = new Map<string, string>();
  const unset: string[] = [];
  for (const [name, value] of Object.entries(values)) {
    if (value === null) {
      unset.push(name);
    } else if (
      inFiles.get(name) === value &&
      !(canBeSecret(name) && secrets.hasPassword(name, value))
    ) {
      kept.push([name, value]);
    } else if (name === "<<") {
      service.requireDecision(
        "environment: << is not set: YAML reserves that name. Rename the variable.",
      );
    } else if (
      !secrets.hasPassword(name, value) &&
      !secrets.isPrivate(name, value) &&
      isStorable(value)
    ) {
      environment.set(name, value);
    } else if (canBeSecret(name)) {
      secretEnvironment.set(name, secrets.add(name, value));
      if (!isStorable(value))
        service.note(
          `environment: ${name} is a secret: in plain text, Pulumi cannot keep its first character.`,
        );
    } else {
      service.requireDecision(
        `environment: ${name} is not set: it has to be a secret, and a secret's variable must have only letters, digits and _. Rename it, or put it into an envFile.`,
      );
    }
  }
  if (unset.length > 0)
    service.note(`environment: these have no value here, and are not set: ${unset.join(", ")}.`);
  const codes = [...environment]
    .filter(([name, value]) => /^\d{4,}$/.test(value) && !literals.isWritten(`${name}=${value}`))
    .flatMap(([name]) => (/(PORT|[UG]ID)$/.test(name) ? [] : name));
  if (codes.length > 0)
    service.note(
      `environment: these numbers stay in plain text, so encrypt any that is private: ${codes.join(", ")}.`,
    );
  const envFile = kept.length > 0 ? files.map(({ path }) => projectPath(path)) : [];
  if (envFile.length > 0)
    service.note("env_file: stays, as envFile. Variables that are secrets now override it.");
  const unencrypted = [...kept, ...environment].map((variable) => variable.join("="));
  return { environment: Object.fromEntries(environment), envFile, unencrypted, secretEnvironment };
}

function canBeSecret(variable: string): boolean {
  return /^[a-zA-Z_]\w*$/.test(variable);
}

/** The keys of a service that are left out, or whose private values are. */
const protectedKeys = /^(environment|env_file|entrypoint|command|healthcheck|labels|logging|x-.*)$/;

/** The variables of `.env` with a private value in a setting that cannot be encrypted, such as an image or a path. */
export function exposedVariables({ documents, inputs, literals }: Conversion): string[] {
  const settings = documents
    .flatMap(servicesIn)
    .flatMap((service) => Object.entries(isMap(service) ? service : {}))
    .filter(([key]) => !protectedKeys.test(key))
    .map(([key, value]) => (key === "build" && isMap(value) ? { ...value, args: [] } : value));
  const files = inputs.flatMap(({ key, path }) =>
    path && [".env", "--env-file", "include"].includes(key) ? [variablesIn(path)] : [],
  );
  return referencesIn(settings).filter((name) =>
    files.some((file) => !literals.isHarmless(file[name] ?? "")),
  );
}

/** Returns the names of the secrets. An app finds a secret by its file's name, so each keeps the name that it has there. */
export function convertSecrets(
  conversion: Conversion,
  service: Service,
  references: readonly ComposeReference[] = [],
): string[] {
  const { project, secrets } = conversion;
  return references.flatMap(({ source, target = source, uid, gid, mode }) => {
    const { file, environment = "" } = project.secrets?.[source] ?? {};
    if (file && sizeOf(file) !== "folder" && !mayFreeze(conversion, service, "secrets", file))
      return [];
    const value = file === undefined ? process.env[environment] : readText(file);
    const name = basename(target);
    const reason = [
      !value && "its value is external, missing or not text",
      (![name, `${secretsFolder}/${name}`].includes(target) || !isSecretName(name)) &&
        `secrets are files directly in ${secretsFolder}`,
      (secrets.values.get(name) ?? value) !== value && "another secret has that name",
    ].find(Boolean);
    if (reason) {
      service.requireDecision(
        `secrets: ${source} is left out: ${reason}. Add it to secrets yourself.`,
      );
      return [];
    }
    if (file === undefined)
      service.note(`secrets: ${source} has the value that your variable ${environment} has now.`);
    if ((uid ?? gid ?? mode) !== undefined)
      service.note(
        `secrets: ${source} belongs to root, and every user in the container may read it.`,
      );
    secrets.values.set(name, value!);
    return name;
  });
}
