/** A stack's configuration, as Pulumi reads it: the stack's file, with the defaults of Pulumi.yaml. */
import { statSync } from "node:fs";
import { mkdir, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { EngineHost } from "../../lib/docker/host.ts";
import { project } from "../../lib/naming/names.ts";
import { UserError } from "../../lib/system/errors.ts";
import { ownFolder } from "../../lib/pulumi/ownFolder.ts";
import { stackFileOf } from "../../lib/pulumi/projectFiles.ts";
import { configSizeError } from "../../lib/settings/configSize.ts";
import { maxExecBytes } from "../../lib/settings/program/program.ts";
import { providerEngine, providerEngineKeys } from "../../lib/settings/providerEngine.ts";
import { SettingsError, readConfigured } from "../../lib/settings/settings.ts";
import { stackFileErrors } from "../../lib/settings/stackFile.ts";
import { table } from "../../lib/settings/table.ts";
import type { Configured } from "../../lib/settings/types.ts";
import { replaceFile } from "../../lib/system/writtenFiles.ts";
import { saltIn } from "../backend/salt.ts";
import { failedWith, isNoStack, reasonIn, runPulumi } from "../backend/runPulumi.ts";
import { withExtendedFile } from "../../lib/settings/writtenConfig.ts";

/** The settings as the table reads them. An invalid one has its default, and the Pulumi program reports it. */
export interface StackSettings extends Configured {
  /** A setting as it is written; undefined when it is not set or empty, which Pulumi does not distinguish. */
  readonly textOf: (key: string) => string | undefined;
  /** Whether a setting is set, as plain text or as a secret. */
  readonly isSet: (key: keyof Configured) => boolean;
  /** The settings with the engine in `docker:context` or `docker:host`, where the Pulumi program uses those. */
  readonly withProviderEngine: (
    readDeployed: () => Promise<EngineHost | undefined>,
  ) => Promise<StackSettings>;
}

export function stackSettings(values: ConfigValues): StackSettings {
  const textOf = (key: string) => values[`${project}:${key}`]?.value || undefined;
  // An invalid value of these counts as on, which is the safe side.
  const mayBeOn = (key: string) => (textOf(key) ?? "false") !== "false";
  return {
    ...readConfigured(Object.fromEntries(Object.keys(table).map((key) => [key, textOf(key)]))),
    protect: mayBeOn("protect"),
    retainData: mayBeOn("retainData"),
    textOf,
    isSet: (key) => values[`${project}:${key}`]?.secret === true || textOf(key) !== undefined,
    async withProviderEngine(readDeployed) {
      const engine = await providerEngine((key) => values[key]?.value, readDeployed);
      const added = Object.entries(engine.values).map(
        ([key, value]) => [`${project}:${key}`, { value }] as const,
      );
      return stackSettings({ ...values, ...Object.fromEntries(added) });
    },
  };
}

/** The output of `pulumi config --json`. A secret has a value only with `--show-secrets`. */
type ConfigValues = Readonly<
  Record<string, { readonly value?: string; readonly secret?: boolean }>
>;

/** The settings whose values the commands need, even when they are secrets. */
const requiredKeys = [
  "extends",
  "dockerHost",
  "dockerCertPath",
  "protect",
  "retainData",
  "keyRotation",
]
  .map((key) => `${project}:${key}`)
  .concat(providerEngineKeys, "docker:certPath");

/** Asks Pulumi for the configuration of a stack, which need not exist. */
export async function readSettings(stack: string, env: NodeJS.ProcessEnv): Promise<StackSettings> {
  const errors = stackFileErrors(stackFileOf(stack));
  if (errors.length > 0) throw new SettingsError(errors);
  const values = await readConfig(stack, env);
  const hasRequiredSecret = requiredKeys.some((key) => values[key]?.secret);
  const readable = hasRequiredSecret ? await readConfig(stack, env, "--show-secrets") : values;
  return stackSettings(withExtendedValues(readable, stackFileOf(stack)));
}

/** A secret that was not decrypted stays unknown as a whole. */
export function withExtendedValues(config: ConfigValues, stackFile: string): ConfigValues {
  const prefix = `${project}:`;
  const { readable = [], others = [] } = Object.groupBy(
    Object.entries(config),
    ([key, { value }]) => (key.startsWith(prefix) && value !== undefined ? "readable" : "others"),
  );
  const given = readable.map(([key, { value = "" }]) => [key.slice(prefix.length), value] as const);
  const merged = Object.entries(withExtendedFile(Object.fromEntries(given), stackFile).values).map(
    ([key, value]) => [prefix + key, { ...config[prefix + key], value }] as const,
  );
  return Object.fromEntries([...merged, ...others]);
}

/** Refuses a configuration with which Pulumi cannot start the program. */
export async function refuseLargeConfig(stack: string, env: NodeJS.ProcessEnv): Promise<void> {
  if (!mayBeTooLarge(stackFileOf(stack))) return;
  const values = Object.entries(await readConfig(stack, env, "--show-secrets"));
  const error = configSizeError(
    Object.fromEntries(values.map(([key, { value = "" }]) => [key, value])),
  );
  if (error !== undefined) throw new UserError(error);
}

/** Spares most stacks a run of Pulumi. Escapes make a value at most seven times as long as it is in the file. */
export function mayBeTooLarge(file: string): boolean {
  return (statSync(file, { throwIfNoEntry: false })?.size ?? 0) > maxExecBytes / 8;
}

async function readConfig(
  stack: string,
  env: NodeJS.ProcessEnv,
  ...flags: readonly string[]
): Promise<ConfigValues> {
  const args = ["config", "--json", ...flags, "--stack", stack];
  try {
    const text = await runPulumi(args, env).catch(async (error: unknown) => {
      if (!isNoStack(error)) throw error;
      return await runPulumi(args, await scratchBackend(stack, env));
    });
    return JSON.parse(text) as ConfigValues;
  } catch (error) {
    const reason = reasonIn(error);
    // Pulumi does not name the file.
    const [, yamlError] = /invalid YAML file: yaml: (.*)/.exec(reason) ?? [];
    throw new UserError(
      yamlError === undefined
        ? `Pulumi cannot read the configuration of stack ${stack}: ${reason}`
        : `${stackFileOf(stack)} is not YAML: ${yamlError}`,
    );
  }
}

/**
 * A backend with an empty stack of that name. Pulumi reads the configuration of a stack only if its backend has
 * the stack; this one serves for stacks that do not exist yet.
 */
export async function scratchBackend(
  stack: string,
  env: NodeJS.ProcessEnv,
): Promise<NodeJS.ProcessEnv> {
  const folder = resolve(ownFolder, "scratch");
  await mkdir(join(folder, "state"), { recursive: true });
  await replaceFile(join(folder, "Pulumi.yaml"), `name: ${project}\nruntime: nodejs\n`);
  // A run that was killed leaves its lock. Nothing here needs one: nothing is ever deployed.
  await rm(join(folder, "state", ".pulumi", "locks"), { recursive: true, force: true });
  const backend = { ...env, PULUMI_BACKEND_URL: pathToFileURL(join(folder, "state")).href };
  const ownPassphrase = { ...backend, PULUMI_CONFIG_PASSPHRASE: "" };
  // Created in that folder, since Pulumi writes the passphrase's salt next to its Pulumi.yaml.
  const init = ["stack", "init", stack, "--no-select", "--cwd", folder];
  await runPulumi(init, ownPassphrase).catch((error: unknown) => {
    if (!failedWith(error, /already exists/)) throw error;
  });
  // Encrypted values need the user's passphrase. Without them, Pulumi uses the scratch state's salt.
  return saltIn(stackFileOf(stack))?.isNeeded ? backend : ownPassphrase;
}
