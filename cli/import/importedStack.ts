/** Writes and validates the file of an imported stack or a review stack. */
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { Document, isScalar, parse, visit } from "yaml";
import type { ImportedStack } from "../../lib/apps/compose/convert.ts";
import { isMap, parseJson } from "../../lib/system/json.ts";
import { stackFileOf, readYaml } from "../../lib/pulumi/projectFiles.ts";
import { project } from "../../lib/naming/names.ts";
import { buildContext } from "../../lib/serf/image.ts";
import { findHandlers } from "../../lib/settings/handlers.ts";
import { localFileFacts } from "../../lib/settings/localSources.ts";
import { parseSettings, SettingsError } from "../../lib/settings/settings.ts";
import type { Settings } from "../../lib/settings/types.ts";
import { asText } from "../../lib/settings/values/reader.ts";
import { replaceFile, withTemporaryFolder } from "../../lib/system/writtenFiles.ts";
import { createStack } from "../stack/selection.ts";
import { readSettings, scratchBackend } from "../stack/settings.ts";
import { runPulumi } from "../backend/runPulumi.ts";
import type { Stack } from "../stack/state.ts";

/** The part of a stack's file that Pulumi writes: the encrypted secrets, and how they are encrypted. */
interface EncryptedPart {
  readonly config?: object;
}

type StackContent = Pick<ImportedStack, "settings" | "secrets">;

export async function writeStackFile(
  target: Stack,
  { settings, secrets }: StackContent,
  header = "",
): Promise<void> {
  const encrypted = secrets.size === 0 ? {} : await encrypt(target, secrets);
  const file = stackFileOf(target.stack);
  await mkdir(dirname(file), { recursive: true });
  await replaceFile(file, header + stackFileText(settings, encrypted));
}

export function stackFileText(
  settings: ImportedStack["settings"],
  encrypted: EncryptedPart,
): string {
  const entries = Object.entries(settings).map(
    ([key, value]) => [key.includes(":") ? key : `${project}:${key}`, value] as const,
  );
  const content = { ...encrypted, config: { ...Object.fromEntries(entries), ...encrypted.config } };
  // Pulumi reads YAML 1.1, in which words such as `yes` and `on` have to be quoted.
  const document = new Document(content, { version: "1.1", aliasDuplicateObjects: false });
  visit(document, {
    Seq: (_, list) => {
      list.flow = list.items.every(isScalar);
    },
    // Go's parser takes more spellings for numbers than the specification, refuses some tabs in a block, and takes
    // `?` and a leading `:` in brackets for a key's markers.
    Scalar: (_, scalar) => {
      if (typeof scalar.value === "string" && /^[-+.]?\d|^[\s:]|\?|[^ -~]/.test(scalar.value))
        scalar.type = "QUOTE_DOUBLE";
    },
  });
  const style = { directives: false, lineWidth: 0, flowCollectionPadding: false };
  // YAML 1.1 has more line breaks and control characters than JSON escapes.
  return document
    .toString({ ...style, doubleQuotedAsJSON: true })
    .replaceAll(
      /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g,
      (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
    );
}

/** Lets Pulumi encrypt the secrets into a file of their own, so that the stack's file is written whole or not at all. */
async function encrypt(
  { stack, env, exists }: Stack,
  secrets: ReadonlyMap<string, string>,
): Promise<EncryptedPart> {
  if (!exists) await createStack(stack, env);
  return await withTemporaryFolder(async (folder) => {
    const file = join(folder, "secrets.yaml");
    await writeFile(file, "");
    for (const [name, input] of secrets) {
      const set = ["config", "set", "--secret", "--raw", "--path", `secrets["${name}"]`];
      await runPulumi([...set, "--config-file", file, "--stack", stack], env, { input });
    }
    return parse(readYaml(file)) as EncryptedPart;
  });
}

/**
 * How a stack's file, as Pulumi reads it, differs from an import: one line for each setting.
 *
 * @throws UserError if Pulumi cannot read the file.
 */
export async function findChanges(
  { stack, env }: Stack,
  { settings }: ImportedStack,
): Promise<string[]> {
  const current = await readSettings(stack, env);
  return [
    ...describeChanges("importedFrom", current.textOf("importedFrom"), settings["importedFrom"]),
    ...["groups", "balancer"].flatMap((key) =>
      describeChanges(key, parseJson(current.textOf(key) ?? "{}"), settings[key] ?? {}),
    ),
  ];
}

/** As {@link findChanges}, for the secrets. The lines have only their names. */
export async function findSecretChanges(
  { stack, env, settings, exists }: Stack,
  { secrets }: ImportedStack,
): Promise<string[]> {
  const get = ["config", "get", "secrets", "--stack", stack];
  const text = settings.isSet("secrets")
    ? await runPulumi(get, exists ? env : await scratchBackend(stack, env))
    : "{}";
  const stored = new Map(Object.entries(JSON.parse(text) as Record<string, unknown>));
  return [...secrets]
    .filter(([name, value]) => !stored.has(name) || String(stored.get(name)) !== value)
    .map(([name]) => `secrets.${name}: ${stored.has(name) ? "has another value" : "is not set"}`);
}

export function describeChanges(key: string, current: unknown, imported: unknown): string[] {
  if (isDeepStrictEqual(current, imported)) return [];
  if (!isMap(current) || !isMap(imported)) {
    const show = (value: unknown) => (value === undefined ? "not set" : JSON.stringify(value));
    return [`${key}: ${show(current)} in the stack, ${show(imported)} from Compose`];
  }
  const [before, after] = [new Map(Object.entries(current)), new Map(Object.entries(imported))];
  return [...new Set([...before.keys(), ...after.keys()])].flatMap((name) =>
    describeChanges(`${key}.${name}`, before.get(name), after.get(name)),
  );
}

/** The errors that a preview would report about the settings. */
export function findErrors(stack: string, content: StackContent): readonly string[] {
  try {
    parseStack(stack, content);
    return [];
  } catch (error) {
    if (error instanceof SettingsError) return error.errors;
    throw error;
  }
}

/** The settings as the program would read them. Throws like {@link parseSettings}. */
export function parseStack(stack: string, { settings, secrets }: StackContent): Settings {
  const all = Object.entries({ ...settings, secrets: Object.fromEntries(secrets) });
  const values = Object.fromEntries(all.map(([key, value]) => [key, asText(value)]));
  const scripts = findHandlers(join(buildContext, "handlers"), values["handlerFolder"]);
  const facts = {
    stack,
    platform: process.platform,
    handlerFiles: scripts.files,
    fileErrors: scripts.errors,
    ...localFileFacts([]),
    isSecret: (key: string) => key === "secrets",
  };
  return parseSettings(values, facts);
}
