/** Converts a service's variables and secrets. No password remains in the result. */
import { basename } from "node:path/posix";
import { readText, sizeOf } from "../../host/localFiles.ts";
import { isSecretName } from "../../settings/strings.ts";
import { secretsFolder } from "../../docker/secrets.ts";
import { type Conversion, isStorable, type Service } from "./conversion.ts";
import type { ComposeReference } from "./model.ts";
import { mayCopy } from "./sources.ts";

export interface Variables {
  readonly environment: Readonly<Record<string, string>>;
  /** The commands of the service add the variables for their passwords. */
  readonly secretEnvironment: Map<string, string>;
}

export function convertVariables({ secrets }: Conversion, service: Service): Variables {
  const environment = new Map<string, string>();
  const secretEnvironment = new Map<string, string>();
  const unset: string[] = [];
  for (const [name, value] of Object.entries(service.compose.environment ?? {})) {
    if (value === null) {
      unset.push(name);
    } else if (name === "<<") {
      service.requireDecision(
        "environment",
        "<< is not set: YAML reserves that name. Rename the variable.",
      );
    } else if (!secrets.isSecret(name, value) && isStorable(value)) {
      environment.set(name, value);
    } else if (/^[a-zA-Z_]\w*$/.test(name)) {
      secretEnvironment.set(name, secrets.add(name, value));
      if (!isStorable(value))
        service.note(
          "environment",
          `${name} is a secret: in plain text, Pulumi cannot keep its first character.`,
        );
    } else {
      service.requireDecision(
        "environment",
        `${name} is not set: it has to be a secret, and a secret's variable must have only letters, digits and _. Rename it, or add it to environment.`,
      );
    }
  }
  if (unset.length > 0)
    service.note("environment", `these have no value here, and are not set: ${unset.join(", ")}.`);
  return { environment: Object.fromEntries(environment), secretEnvironment };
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
    if (file && sizeOf(file) !== "folder" && !mayCopy(conversion, service, "secrets", file))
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
        "secrets",
        `${source} is left out: ${reason}. Add it to secrets yourself.`,
      );
      return [];
    }
    if (file === undefined)
      service.note("secrets", `${source} has the value that your variable ${environment} has now.`);
    if ((uid ?? gid ?? mode) !== undefined)
      service.note(
        "secrets",
        `${source} belongs to root, and every user in the container may read it.`,
      );
    secrets.values.set(name, value!);
    return name;
  });
}
