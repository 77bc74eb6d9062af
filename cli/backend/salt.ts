/**
 * Keeps Pulumi from rewriting a stack's file to add the passphrase's salt. The file is in Git, and a saved plan has its
 * hash. Only encrypted values need the salt there: for the state, Pulumi uses the one in the state
 * (`PULUMI_FALLBACK_TO_STATE_SECRETS_MANAGER`). Plain Pulumi leaves its salt in the file, and people commit it. When each
 * clone has a passphrase of its own, that salt would lock out all other clones.
 */
import { existsSync, readFileSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { hasOrganizations } from "../../lib/pulumi/backend.ts";
import { runningStack, withOrganization } from "../../lib/pulumi/organization.ts";
import { readYaml, stackFileOf, stackOfFile } from "../../lib/pulumi/projectFiles.ts";
import { readText } from "../../lib/system/localFiles.ts";
import { replaceFile, withTemporaryFolder } from "../../lib/system/writtenFiles.ts";
import { localStateText } from "./stateFiles.ts";

const saltLine = /^encryptionsalt:.*\n?/m;

/** Gives `up`, `preview`, `refresh` or `destroy` the options with which it works on a copy of the stack's file. */
export async function withConfigCopy<T>(
  stack: string,
  env: NodeJS.ProcessEnv,
  run: (options: readonly string[]) => Promise<T>,
): Promise<T> {
  const file = stackFileOf(stack);
  // An argument that was mistaken for the stack's name must not give Pulumi an empty configuration.
  if (!existsSync(file) && withOrganization(stack) !== runningStack()) return await run([]);
  const text = existsSync(file) ? readYaml(file) : "";
  // Pulumi Cloud needs no salt, and another secrets provider has to save its key.
  const hasOtherProvider = hasOrganizations(env) || /^secretsprovider:/m.test(text);
  // Pulumi must put a missing salt back from the state, or the secrets would be lost with the state.
  const lacksSalt = hasSecrets(text) && !saltLine.test(text);
  if (hasOtherProvider || lacksSalt || env["PULUMI_OPTION_CONFIG_FILE"]) return await run([]);
  return await withTemporaryFolder(async (folder) => {
    const copy = join(folder, basename(file));
    await writeFile(copy, hasForeignSalt(file, env) ? text.replace(saltLine, "") : text);
    return await run(["--config-file", copy]);
  });
}

/** For `stack init` and `stack import`, which have no option for another file, and change no setting. */
export async function keepingStackFile<T>(
  stack: string,
  env: NodeJS.ProcessEnv,
  run: () => Promise<T>,
): Promise<T> {
  if (hasOrganizations(env)) return await run();
  const file = stackFileOf(stack);
  const before = existsSync(file) ? readFileSync(file) : undefined;
  if (hasForeignSalt(file, env)) await removeSalt(file);
  const given = readText(file);
  try {
    return await run();
  } finally {
    if (readText(file) === given || saltIn(file)?.isNeeded === false)
      await (before === undefined ? rm(file, { force: true }) : replaceFile(file, before));
  }
}

/** A configuration file's salt, and whether the file has a value that was encrypted with it. */
export function saltIn(file: string): { value: string; isNeeded: boolean } | undefined {
  const text = readText(file) ?? "";
  const [value] = /v1:[\w+/=:]+/.exec(saltLine.exec(text)?.[0] ?? "") ?? [];
  return value === undefined ? undefined : { value, isNeeded: hasSecrets(text) };
}

function hasSecrets(text: string): boolean {
  return /\bsecure\b[^]*\bv1:/.test(text.replace(saltLine, ""));
}

/** Whether a configuration file has a salt that it does not need, and that its stack's local state lacks. */
export function hasForeignSalt(file: string, env: NodeJS.ProcessEnv): boolean {
  const salt = saltIn(file);
  if (salt === undefined || salt.isNeeded) return false;
  // Those who share another backend also share its passphrase.
  return localStateText(stackOfFile(file), env)?.includes(salt.value) === false;
}

export async function removeSalt(file: string): Promise<void> {
  await replaceFile(file, readYaml(file).replace(saltLine, ""));
}
