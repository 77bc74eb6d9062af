/** Says why Pulumi cannot read a stack's state, and what the user can do. */
import { join } from "node:path";
import { scriptLine } from "../../lib/output/advice.ts";
import { passphraseVariable } from "../../lib/pulumi/emptyPassphrase.ts";
import { withTemporaryFolder } from "../../lib/system/writtenFiles.ts";
import { exposedStateError, passphraseError, passphraseSource } from "../backend/passphrase.ts";
import { reasonIn, runPulumi } from "../backend/runPulumi.ts";
import { hasEmbeddedBackend, newestBackup, stateFile } from "../backend/stateFiles.ts";

export async function explainStateError(
  stack: string,
  reason: string,
  env: NodeJS.ProcessEnv,
): Promise<string> {
  const isEmbedded = hasEmbeddedBackend(env);
  const passphraseProblem = passphraseError(reason, passphraseSource(env));
  if (passphraseProblem === undefined && (!isEmbedded || reason.includes("permission denied"))) {
    return `The state of stack ${stack} cannot be read: ${reason}`;
  }
  if (!isEmbedded && (await tryPassphrase(stack, { ...env, [passphraseVariable]: "" })) === "")
    return exposedStateError(stack);
  const { what, advice } = passphraseProblem ?? describeDamage(stack, reason);
  return [
    `The state of stack ${stack} ${what}.`,
    "Nothing was changed. What you can do:",
    ...(advice === undefined ? [] : [`  - ${advice}`]),
    ...(isEmbedded
      ? [
          `  - to start over: ${scriptLine("stop", `--stack ${stack} --yes`)}`,
          "    removes everything with the stack's labels, and moves the state away",
        ]
      : [
          `  - if that is lost permanently: ${scriptLine("pulumi", `stack rm --force --preserve-config --stack ${stack}`)}`,
          `    forgets the state; after that ${scriptLine("stop", `--stack ${stack}`)} removes what the stack has`,
        ]),
  ].join("\n");
}

/** Describes a state that Pulumi cannot use, in the same shape as {@link passphraseError}. */
function describeDamage(stack: string, reason: string) {
  const file = stateFile(stack);
  const backup = newestBackup(stack);
  const [, json] = /(unexpected end of JSON input|invalid character .*)/.exec(reason) ?? [];
  const damage = json === undefined ? `cannot be used: ${reason}` : `is not JSON: ${json}`;
  return {
    what: `is damaged: ${file} ${damage}`,
    advice: backup && `to continue with Pulumi's backup: cp ${backup} ${file}`,
  };
}

/**
 * Encrypts a value with the state's secrets provider, into a temporary file. An export would accept any passphrase for a
 * state that has no secrets yet.
 *
 * @returns Pulumi's error; empty if there is none.
 */
export async function tryPassphrase(stack: string, env: NodeJS.ProcessEnv): Promise<string> {
  const set = ["config", "set", "--secret", "any:key", "value", "--stack", stack];
  return await withTemporaryFolder((folder) =>
    runPulumi([...set, "--config-file", join(folder, "config.yaml")], env).then(() => "", reasonIn),
  );
}
