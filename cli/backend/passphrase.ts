/** The passphrase that encrypts the states, and what to do when it is missing or wrong. */
import { existsSync } from "node:fs";
import { scriptLine } from "../../lib/output/advice.ts";
import { emptyPassphraseError, passphraseVariable } from "../../lib/pulumi/emptyPassphrase.ts";
import { UserError } from "../../lib/system/errors.ts";
import { hasEmbeddedBackend } from "./stateFiles.ts";

/** The variable, or the path of the file, that has the passphrase. */
export function passphraseSource(env: NodeJS.ProcessEnv): string {
  return env[passphraseVariable] === undefined
    ? (env["PULUMI_CONFIG_PASSPHRASE_FILE"] ?? passphraseVariable)
    : passphraseVariable;
}

/** Recognizes a passphrase error in Pulumi's output. Returns the problem, as the rest of a sentence, and the fix. */
export function passphraseError(stderr: string, source: string) {
  const encrypted = "cannot be read: it is encrypted with";
  const [, reason] = /unable to read PULUMI_CONFIG_PASSPHRASE_FILE: (.*)/.exec(stderr) ?? [];
  if (reason !== undefined) {
    const isMissing = reason.includes("no such file");
    return {
      what: `${encrypted} a passphrase, and ${source} ${isMissing ? "is missing" : `cannot be read: ${reason}`}`,
      advice: isMissing ? passphraseAdvice(source) : "to continue: let this user read that file",
    };
  }
  if (/incorrect passphrase|message authentication failed/.test(stderr)) {
    const what = `${encrypted} a different passphrase from the one in ${source}`;
    return { what, advice: passphraseAdvice(source) };
  }
  return undefined;
}

/** The clone's passphrase file is the fallback for the variable, which may have been set in another shell. */
function passphraseAdvice(source: string): string {
  return source === passphraseVariable
    ? `to continue: set ${source} as it was when the stack was created, or unset it, if it was not set then`
    : `to continue: set ${passphraseVariable}, if it was set when the stack was created, or to what that file has in the ` +
        `clone that created it; else put back ${source}, from a backup`;
}

/**
 * Refuses to create a stack without a passphrase. The clone's passphrase file is not generated while states encrypted
 * with another passphrase exist.
 */
export function requirePassphrase(env: NodeJS.ProcessEnv): void {
  const source = passphraseSource(env);
  if (!hasEmbeddedBackend(env) || source === passphraseVariable || existsSync(source)) return;
  throw new UserError(
    `A new stack is encrypted with a passphrase, but ${source} is missing, and other stacks here are encrypted with one. ` +
      `Set ${passphraseVariable}, if it was set when they were created; else put back that file, from a backup.`,
  );
}

export function refuseEmptyPassphrase(file: string, env: NodeJS.ProcessEnv): void {
  const error = emptyPassphraseError(file, env);
  if (error !== undefined) throw new UserError(error);
}

/** The way out for a stack that was created with an empty passphrase, in a backend that others may read. */
export function exposedStateError(stack: string): string {
  const change = scriptLine("pulumi", `stack change-secrets-provider passphrase --stack ${stack}`);
  return [
    `The state of stack ${stack} is encrypted with an empty passphrase, as when CI has created it without the secret ${passphraseVariable}.`,
    `Nothing was changed. In a shell with this backend, and with the new passphrase in ${passphraseVariable}:`,
    `  1. encrypt the state again: printenv ${passphraseVariable} | ${passphraseVariable}= ${change}`,
    "If the stack was ever deployed, whoever could read the backend may have its keys and secrets, also from old copies of the state:",
    `  2. replace the gossip key: ${scriptLine("rotate-key", `--stack ${stack}`)}`,
    "  3. change every value in secrets, registryPassword, and the passwords and keys in envFile and files, and deploy them",
    "Commit the stack's file if it has changed.",
  ].join("\n");
}
