import { statSync, existsSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, dirname } from "node:path";
import { pathToFileURL } from "node:url";
import { UserError } from "../../lib/system/errors.ts";
import { isInstalled, ownPath } from "../../lib/pulumi/packageFolder.ts";
import { CommandError } from "../../lib/system/run.ts";
import { isInOtherProgram } from "../../lib/pulumi/usage.ts";
import { factsVariable, parseFacts } from "../../lib/review/facts.ts";
import { violationsIn } from "../../lib/review/preview.ts";
import { resolveUserPath } from "../stack/arguments.ts";
import { withoutSalts } from "../stack/salt.ts";
import { runPulumi } from "../stack/stack.ts";
import type { Stack } from "../stack/state.ts";

/** Runs a preview. Returns its output, its standard error on failure, and the program's facts. */
export async function previewWithFacts(
  { stack, env }: Pick<Stack, "stack" | "env">,
  ...options: readonly string[]
) {
  const [result, facts] = await withOutputFile((file) =>
    previewJson({ stack, env: { ...env, [factsVariable]: file } }, "--show-sames", ...options).then(
      (output) => ({ isWhole: true, output, stderr: "" }),
      (error: unknown) => {
        if (!(error instanceof CommandError)) throw error;
        return { isWhole: false, output: error.stdout, stderr: error.stderr };
      },
    ),
  );
  return { ...result, facts: parseFacts(facts) };
}

/** Like {@link previewWithFacts}, with the policies and their violations. */
export async function previewWithPolicies({ stack, env }: Stack, ...options: readonly string[]) {
  // Violations appear only in the event log, and --event-log requires this variable. Pulumi's Automation API uses both.
  const target = { stack, env: { ...policyEnvironment(env), PULUMI_DEBUG_COMMANDS: "true" } };
  const [result, log] = await withOutputFile((file) =>
    previewWithFacts(target, ...policyFlags(stack), "--event-log", file, ...options),
  );
  return { ...result, violations: violationsIn(log) };
}

/** Returns the result of the work, and what it has written into a temporary file. */
async function withOutputFile<T>(work: (file: string) => Promise<T>): Promise<[T, string]> {
  const folder = await mkdtemp(join(tmpdir(), "serf-preview-"));
  const file = join(folder, "output.json");
  try {
    return [await work(file), await readFile(file, "utf8").catch(() => "")];
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Resolves an option's output path. Validates the path early, because the file is written after a long preview. */
export function outputFile(option: string, typed: string): string {
  const file = resolveUserPath(typed);
  const isInvalid = typed.trim() === "" || isFolder(file) || !isFolder(dirname(file));
  if (!isInvalid) return file;
  throw new UserError(`--${option} must be a file in a folder that exists, but is "${typed}".`);
}

/** Validates the option `--markdown` now, and returns a function that writes its file, if it names one. */
export function reviewWriter(markdown: string | undefined): (text: string) => Promise<void> {
  if (markdown === undefined) return () => Promise.resolve();
  const file = outputFile("markdown", markdown);
  return (text) =>
    writeFile(file, text).catch((error: unknown) => {
      throw new UserError(
        `--markdown is "${file}", which cannot be written: ${(error as Error).message}`,
      );
    });
}

function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

function policyPack(): string {
  return isInstalled ? ownPath("dist/policy") : "policy";
}

/** Keeps Pulumi's SDK from loading the project's TypeScript for the policies, which it cannot do with version 7. */
export function policyEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const preload = `--import=${pathToFileURL(join(policyPack(), "preload.mjs")).href}`;
  return { ...env, NODE_OPTIONS: `${env["NODE_OPTIONS"] ?? ""} ${preload}`.trim() };
}

/** The options that run the policies with the stack's policy configuration, or else the default one. The project's own files come first. */
export function policyFlags(stack: string): string[] {
  const pack = policyPack();
  const files = ["policy", pack].flatMap((folder) =>
    [stack, "default"].map((name) => `${folder}/config/${name}.json`),
  );
  const settings = files.find((file) => existsSync(file));
  const flags = ["--policy-pack", pack];
  return settings === undefined ? flags : [...flags, "--policy-pack-config", settings];
}

/** Runs `pulumi preview --json`. In another program, previews the program's selected stack. */
export function previewJson(
  { stack, env }: Pick<Stack, "stack" | "env">,
  ...options: readonly string[]
): Promise<string> {
  const args = ["preview", "--json", ...options];
  // The preview inspects a Docker engine and a cluster, which may be slow.
  const limit = { timeout: 600_000 };
  if (isInOtherProgram()) return runPulumi(args, env, limit);
  return withoutSalts(() => runPulumi([...args, "--stack", stack], env, limit), env);
}
