/** A CI system passes a secret that was never set as an empty string, and Pulumi accepts that as a passphrase. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parse } from "yaml";
import { backendAddress, backendName, backendUrl, hasOrganizations } from "./backend.ts";
import { githubRunner } from "../system/githubRunner.ts";
import { tryReadFile } from "../system/optionalFiles.ts";
import { ownFolder } from "./ownFolder.ts";
import { readYaml } from "./projectFiles.ts";

export const passphraseVariable = "PULUMI_CONFIG_PASSPHRASE";

/** Whether a CI job would use an empty passphrase for a state outside its own checkout. */
export function lacksPassphraseOnCi(env: NodeJS.ProcessEnv): boolean {
  const isOwnBackend = () =>
    backendUrl(env).startsWith(`${pathToFileURL(resolve(ownFolder)).href}/`);
  return isCi(env) && passphraseIn(env) === "" && !isOwnBackend();
}

/** Why a CI job must not work on the stack with this configuration file; undefined if it may. */
export function emptyPassphraseError(file: string, env: NodeJS.ProcessEnv): string | undefined {
  if (!lacksPassphraseOnCi(env) || !usesPassphrase(file, env)) return undefined;
  const source = env[passphraseVariable] === undefined ? "The file in " : "";
  const variable = source === "" ? passphraseVariable : `${passphraseVariable}_FILE`;
  return (
    `${source}${variable} is empty on this CI runner, so anyone who can read ${backendAddress(backendName(env))} could read ` +
    `the stack's keys and secrets. Add the secret ${passphraseVariable} to the repository, or to this job's environment: ` +
    "the stack's passphrase, or for a new stack the output of `openssl rand -base64 32`."
  );
}

/** Azure Pipelines and Jenkins may not set `CI`. */
function isCi(env: NodeJS.ProcessEnv): boolean {
  const isSet = (name: string) => !/^(|0|false)$/i.test(env[name] ?? "");
  const variables = ["CI", "GITHUB_ACTIONS", "TF_BUILD", "JENKINS_URL"];
  return githubRunner(env) !== undefined || variables.some(isSet);
}

/** The passphrase that Pulumi takes from the environment; undefined if it would ask for one, or fail. */
function passphraseIn(env: NodeJS.ProcessEnv): string | undefined {
  const file = env[`${passphraseVariable}_FILE`];
  if (env[passphraseVariable] !== undefined || !file) return env[passphraseVariable];
  return tryReadFile(file)?.trim();
}

/** Pulumi Cloud has keys of its own, and a stack's file can name another secrets provider. */
function usesPassphrase(file: string, env: NodeJS.ProcessEnv): boolean {
  const content = (existsSync(file) ? parse(readYaml(file), { logLevel: "silent" }) : null) as {
    readonly secretsprovider?: string;
    readonly encryptionsalt?: string;
  } | null;
  const { secretsprovider: provider = "default", encryptionsalt: salt } = content ?? {};
  if (provider !== "default") return provider === "passphrase";
  return salt !== undefined || !hasOrganizations(env);
}
