import { statSync, existsSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, dirname } from "node:path";
import { pathToFileURL } from "node:url";
import { UserError } from "../../lib/host/errors.ts";
import { isInstalled, ownPath } from "../../lib/host/packageFolder.ts";
import { CommandError } from "../../lib/host/run.ts";
import { isInOtherProgram } from "../../lib/host/usage.ts";
import { factsVariable, parseFacts } from "../../lib/review/facts.ts";
import { violationsIn } from "../../lib/review/preview.ts";
import { resolveUserPath } from "./stack/arguments.ts";
import { withoutSalts } from "./stack/salt.ts";
import { runPulumi } from "./stack/stack.ts";
import type { Stack } from "./stack/state.ts";

/**
 * Runs the preview with the policies. Returns its output, its standard error on failure, the violations, and the program's facts.
 */
export async function previewWithPolicies({ stack, env }: Stack, ...options: readonly string[]) {
  const folder = await mkdtemp(join(tmpdir(), "serf-preview-"));
  try {
    const [log, facts] = [join(folder, "events.json"), join(folder, "facts.json")];
    // Violations appear only in the event log, and --event-log requires this variable. Pulumi's Automation API uses
    // both.
    const target = {
      stack,
      env: { ...policyEnvironment(env), PULUMI_DEBUG_COMMANDS: "true", [factsVariable]: facts },
    };
    const flags = ["--show-sames", ...policyFlags(stack), "--event-log", log, ...options];
    const result = await previewJson(target, ...flags).then(
      (output) => ({ isWhole: true, output, stderr: "" }),
      (error: unknown) => {
        if (!(error instanceof CommandError)) throw error;
        return { isWhole: false, output: error.stdout, stderr: error.stderr };
      },
    );
    const read = (file: string) => readFile(file, "utf8").catch(() => "");
    return {
      ...result,
      violations: violationsIn(await read(log)),
      facts: parseFacts(await read(facts)),
    };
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
