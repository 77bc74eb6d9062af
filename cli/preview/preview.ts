import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join, dirname } from "node:path";
import { pathToFileURL } from "node:url";
import { UserError } from "../../lib/system/errors.ts";
import { isInstalled, ownPath } from "../../lib/pulumi/packageFolder.ts";
import { CommandError } from "../../lib/system/run.ts";
import { isInOtherProgram } from "../../lib/pulumi/usage.ts";
import { factsVariable, parseFacts } from "../../lib/review/facts.ts";
import {
  parsePreview,
  type Preview,
  reasonOf,
  violationsIn,
  withoutReplacementHalves,
  withFacts,
} from "../../lib/review/preview.ts";
import { readText, sizeOf } from "../../lib/system/localFiles.ts";
import { withTemporaryFolder } from "../../lib/system/writtenFiles.ts";
import { resolveUserPath } from "../stack/arguments.ts";
import { withConfigCopy } from "../backend/salt.ts";
import { runPulumi } from "../backend/runPulumi.ts";
import type { Stack } from "../stack/state.ts";

/** Runs `pulumi preview --json`, and adds the program's facts. In another program, previews the program's selected stack. */
export function runPreview(
  { stack, env }: Pick<Stack, "stack" | "env">,
  options: readonly string[],
): Promise<Preview> {
  return withTemporaryFolder(async (folder) => {
    const facts = join(folder, "facts");
    const preview = await pulumiPreview(
      { stack, env: { ...env, [factsVariable]: facts } },
      options,
    );
    return withFacts(preview, parseFacts(readText(facts) ?? ""));
  });
}

async function pulumiPreview(
  { stack, env }: Pick<Stack, "stack" | "env">,
  options: readonly string[],
): Promise<Preview> {
  // The preview inspects a Docker engine and a cluster, which may be slow.
  const run = (more: readonly string[]) =>
    runPulumi(["preview", "--json", ...options, ...more], env, { timeout: 600_000 });
  try {
    const output = isInOtherProgram()
      ? await run([])
      : await withConfigCopy(stack, env, (copy) => run([...copy, "--stack", stack]));
    return parsePreview(output) ?? { error: output };
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    const preview = parsePreview(error.stdout) ?? {};
    return { ...preview, error: reasonOf(preview, error.stderr || error.stdout || error.message) };
  }
}

/** A preview with all that a review needs: the unchanged resources, and the policies' violations. */
export function previewForReview(
  { stack, env }: Stack,
  options: readonly string[],
): Promise<Preview> {
  return withTemporaryFolder(async (folder) => {
    const log = join(folder, "events");
    // Violations appear only in the event log, and --event-log requires this variable. Pulumi's Automation API uses both.
    const target = { stack, env: { ...env, PULUMI_DEBUG_COMMANDS: "true" } };
    const allSteps = ["--show-sames", "--show-replacement-steps"];
    const preview = await runPreview(target, [...allSteps, "--event-log", log, ...options]);
    return {
      ...withoutReplacementHalves(preview),
      violations: violationsIn(readText(log) ?? ""),
    };
  });
}

/** Resolves an option's output path. Validates the path early, because the file is written after a long preview. */
export function outputFile(option: string, typed: string): string {
  const file = resolveUserPath(typed);
  const isInvalid =
    typed.trim() === "" || sizeOf(file) === "folder" || sizeOf(dirname(file)) !== "folder";
  if (!isInvalid) return file;
  throw new UserError(`--${option} must be a file in a folder that exists, but is "${typed}".`);
}

/** Validates the option `--markdown` now, and returns a function that writes its file, if it names one. */
export function reviewWriter(markdown: string | undefined): (text: string) => Promise<void> {
  if (markdown === undefined) return () => Promise.resolve();
  const file = outputFile("markdown", markdown);
  return (text) => writeFile(file, text);
}

const policyPack = isInstalled ? ownPath("dist/policy") : "policy";

/** Keeps Pulumi's SDK from loading the project's TypeScript for the policies, which it cannot do with version 7. */
export function policyEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const preload = `--import=${pathToFileURL(join(policyPack, "preload.mjs")).href}`;
  return { ...env, NODE_OPTIONS: `${env["NODE_OPTIONS"] ?? ""} ${preload}`.trim() };
}

/** The options that run the policies with the stack's policy configuration, or else the default one. The project's own files come first. */
export function policyFlags(stack: string): string[] {
  const files = ["policy", policyPack].flatMap((folder) =>
    [stack, "default"].map((name) => `${folder}/config/${name}.json`),
  );
  const settings = files.find((file) => existsSync(file));
  const flags = ["--policy-pack", policyPack];
  return settings === undefined ? flags : [...flags, "--policy-pack-config", settings];
}
