import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { scriptLine } from "../../lib/output/advice.ts";
import { parseJson } from "../../lib/system/json.ts";
import { lacksPassphraseOnCi } from "../../lib/pulumi/emptyPassphrase.ts";
import { ownFolder } from "../../lib/pulumi/ownFolder.ts";
import { printNote } from "../../lib/output/printable.ts";
import { decodedText } from "../../lib/system/localFiles.ts";
import { stackFileOf, configFiles } from "../../lib/pulumi/projectFiles.ts";
import { parsePulumiArguments } from "../../lib/pulumi/pulumiCommand.ts";
import { SettingsError } from "../../lib/settings/settings.ts";
import { respellingsIn, stackFileErrors } from "../../lib/settings/stackFile.ts";
import { passphraseSource, refuseEmptyPassphrase } from "../backend/passphrase.ts";
import { parseArguments } from "./arguments.ts";
import { hasForeignSalt, removeSalt } from "../backend/salt.ts";
import { createStack } from "../stack/selection.ts";
import { mayBeTooLarge, refuseLargeConfig } from "../stack/settings.ts";
import { isNoStack, runPulumi } from "../backend/runPulumi.ts";

/** Plain Pulumi reads and rewrites a stack's file when it creates the stack, before the program can check anything. */
export async function prepareForPlainPulumi(env: NodeJS.ProcessEnv): Promise<void> {
  for (const file of configFiles()) {
    for (const { message } of respellingsIn(decodedText(file) ?? ""))
      printNote(`warning: In ${file}, ${message} before Pulumi rewrites the file.`);
  }
  await removeForeignSalts(env);
}

export async function removeForeignSalts(env: NodeJS.ProcessEnv): Promise<void> {
  // A passphrase of the user's may be shared, and then another clone's salt works.
  if (passphraseSource(env) !== resolve(ownFolder, "passphrase")) return;
  for (const file of configFiles().filter((file) => hasForeignSalt(file, env))) {
    await removeSalt(file);
    printNote(`Removed another state's encryptionsalt from ${file}, which has no secrets.`);
  }
}

/** Creates a stack that has a file but is not up: Pulumi configures only stacks that exist in its backend. */
export async function createToConfigure(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<void> {
  // `config cp` has two stacks.
  const { group, stack: source, dest } = parseArguments(args);
  if (group !== "config") return;
  for (const stack of [source, dest]) {
    if (typeof stack !== "string" || !existsSync(stackFileOf(stack))) continue;
    await runPulumi(["stack", "tag", "ls", "--stack", stack], env).catch(async (error: unknown) => {
      if (isNoStack(error)) await createStack(stack, env);
    });
  }
}

/**
 * Refuses to run Pulumi on a stack whose file it would damage when it writes it: Pulumi leaves out settings that are in
 * the wrong place, and respells unquoted values.
 */
export async function refuseMisplaced(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<void> {
  // Asking for the selected stack takes as long as many of Pulumi's commands.
  const hasFindings = (file: string) =>
    decodedText(file) === undefined || stackFileErrors(file).length > 0;
  if (!otherFileIn(args, env) && !configFiles().some(hasFindings)) return;
  const errors = stackFileErrors(await fileOf(args, env), overwrittenSetting(args));
  if (errors.length > 0) throw new SettingsError(errors);
}

/** Refuses to run the program with a configuration that is too large. All other commands work, and can shrink it. */
export async function refuseLarge(args: readonly string[], env: NodeJS.ProcessEnv): Promise<void> {
  const { command, help, "config-file": otherFile, cwd } = parseArguments(args);
  const runsProgram = /^(up|preview) /.test(command) && (help ?? otherFile ?? cwd) === undefined;
  if (runsProgram && configFiles().some(mayBeTooLarge))
    await refuseLargeConfig(await stackOf(args, env), env);
}

/** Refuses, on a CI runner, to create or use a stack with an empty passphrase. Giving it another secrets provider is the way out. */
export async function refuseUnprotected(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<void> {
  const { command, created, "secrets-provider": provider = "passphrase" } = parseArguments(args);
  const hasOtherProvider = !["passphrase", "default"].includes(String(provider));
  if (!lacksPassphraseOnCi(env) || hasOtherProvider || command === "stack change-secrets-provider")
    return;
  refuseEmptyPassphrase(created ? stackFileOf(created) : await fileOf(args, env), env);
}

function otherFileIn(args: readonly string[], env: NodeJS.ProcessEnv): string | undefined {
  return parsePulumiArguments(args, env).configFile;
}

/** The configuration file that Pulumi uses with these arguments. */
async function fileOf(args: readonly string[], env: NodeJS.ProcessEnv): Promise<string> {
  return otherFileIn(args, env) || stackFileOf(await stackOf(args, env));
}

/** The stack that the arguments name, or else the selected one; empty if there is none. */
async function stackOf(args: readonly string[], env: NodeJS.ProcessEnv): Promise<string> {
  const selected = () => runPulumi(["stack", "--show-name"], env).catch(() => "");
  return parseArguments(args).stack ?? (await selected()).trim();
}

/** The setting that the command sets or removes. */
export function overwrittenSetting(args: readonly string[]): string | undefined {
  const { command, key } = parseArguments(args);
  return ["config set", "config rm"].includes(command) ? key?.replace(/^serf:/, "") : undefined;
}

/**
 * Returns a warning for each secret passed as an argument: npm prints and logs arguments before this project can reject
 * them. The warnings never contain the secrets.
 */
export function secretArgumentWarnings(args: readonly string[]): string[] {
  const { stack } = parseArguments(args);
  const stackFlag = stack === undefined ? "" : ` --stack ${stack}`;
  const pathFlag = args.includes("--path") ? " --path" : "";
  return secretsAmong(args).map(
    (key) =>
      `The value of ${key} was an argument, so npm has printed it and written it into its log. Choose another one, and ` +
      `pass it by standard input: \`openssl rand -base64 32 | ${scriptLine("pulumi", `config set${stackFlag} --secret${pathFlag} ${key}`)}\`.`,
  );
}

/** The keys of the secrets whose values are arguments. */
function secretsAmong(args: readonly string[]): string[] {
  const { command, key, value, secret } = parseArguments(args);
  if (command === "config set") {
    return secret === true && key !== undefined && value !== undefined ? [key] : [];
  }
  if (command !== "config set-all") return [];
  // Here the option takes KEY=VALUE, and may be repeated.
  const options = {
    secret: { type: "string", multiple: true },
    json: { type: "string" },
  } as const;
  const { values } = parseArgs({ args: [...args], options, strict: false });
  const keys = (values.secret ?? []).flatMap(
    (assignment) => /^([^=]+)=/.exec(String(assignment))?.[1] ?? [],
  );
  return [...keys, ...secretsInJson(String(values.json))];
}

/** @param text JSON in the format of `pulumi config --json`; Pulumi rejects anything else. */
function secretsInJson(text: string): string[] {
  const settings = (parseJson(text) ?? {}) as Record<string, { secret?: boolean } | null>;
  return Object.keys(settings).filter((key) => settings[key]?.secret === true);
}

export function takesValueFromInput(args: readonly string[]): boolean {
  const { command, key, value, help } = parseArguments(args);
  return command === "config set" && key !== undefined && value === undefined && help !== true;
}

/**
 * The options that make Pulumi store a value from standard input correctly. Pulumi strips the trailing newline, which
 * suits a single line printed by another program, but breaks a multi-line file such as an SSH key.
 */
export function flagsFor(value: Buffer): string[] {
  return value.toString().trim().includes("\n") ? ["--raw"] : [];
}
