/** Which stacks a change affects. */
import { basename, dirname, relative, resolve } from "node:path";
import { isStackName } from "../naming/names.ts";
import { projectLocations } from "../pulumi/projectFiles.ts";
import { sourcePaths } from "../settings/localSources.ts";
import { readConfigured } from "../settings/settings.ts";
import { readStackConfig } from "../settings/writtenConfig.ts";
import { isWithin } from "../system/localFiles.ts";
import { packageManager } from "../system/packageManager.ts";
import { run } from "../system/run.ts";
import { isInstalled } from "../pulumi/packageFolder.ts";

/** Stacks that run on a developer's machine. They are neither reviewed nor deployed. */
const localStacks: readonly string[] = ["vagrant", "example"];

/** The order in which the environments get a change; all others follow by name. */
const rolloutOrder: readonly string[] = ["dev", "staging", "prod"];

/** Paths that cannot affect what a stack declares; folders end with a slash. Any other path can. */
const harmlessInClone: readonly RegExp[] = [
  /^(docs|test|machine|github|\.github|\.ci|cli\/development)\//,
  /^[^/]+\.md$/,
  /^(LICENSE|Vagrantfile|renovate\.json|eslint\.config\.mjs|\.dependency-cruiser\.mjs)$/,
  /^\.(gitignore|prettierignore|prettierrc\.json)$/,
];

/** In a site's own repository, a document or a test may be part of an image. */
const harmlessPaths = isInstalled ? [] : harmlessInClone;

export function inRolloutOrder(stacks: readonly string[]): string[] {
  const others = stacks.filter((stack) => !rolloutOrder.includes(stack));
  return [...rolloutOrder.filter((stack) => stacks.includes(stack)), ...others.sort()];
}

export function deployedStacks(files: readonly string[]): string[] {
  const stacks = files.flatMap((file) => stackOf(file) ?? []).filter(isStackName);
  return inRolloutOrder(stacks.filter((stack) => !localStacks.includes(stack)));
}

/** What was added, edited or removed in the whole repository since two commits diverged, as paths from the project. */
export async function changedFiles(base: string, head: string): Promise<string[]> {
  const project = (await run("git", ["rev-parse", "--show-prefix"])).trimEnd();
  const options = ["-z", "--name-only", "--no-renames", "--no-relative"];
  const files = await run("git", ["diff", ...options, `${base}...${head}`], { timeout: 60_000 });
  return files
    .split("\0")
    .filter(Boolean)
    .map((file) => relative(`/${project}`, `/${file}`));
}

/**
 * @param files the files in the stacks' folder after the change.
 * @param changed as from {@link changedFiles}.
 */
export function affectedStacks(files: readonly string[], changed: readonly string[]) {
  const deployed = deployedStacks(files);
  const changedStacks = deployedStacks(changed);
  const others = changed.filter((file) => stackOf(file) === undefined);
  const outside = others.filter((file) => file.startsWith("../"));
  const affectsAll =
    outside.includes(packageManager().lockFile) ||
    others.some(
      (file) => !file.startsWith("../") && !harmlessPaths.some((path) => path.test(file)),
    );
  return {
    stacks: deployed.filter(
      (stack) => affectsAll || changedStacks.includes(stack) || readsAny(stack, outside),
    ),
    removed: changedStacks.filter((stack) => !deployed.includes(stack)),
  };
}

function readsAny(stack: string, files: readonly string[]): boolean {
  if (files.length === 0) return false;
  try {
    const config = readStackConfig(stack);
    const sources = sourcePaths(readConfigured(config));
    return sources.some((source) => files.some((file) => isWithin(resolve(file), source)));
  } catch {
    // The stack's preview says what is wrong with its file.
    return true;
  }
}

/** The name in a stack's file, even if no stack can have it; undefined for other files. */
export function stackOf(file: string): string | undefined {
  if (relative(dirname(file), projectLocations().stackFolder) !== "") return undefined;
  return /^Pulumi\.(.+)\.yaml$/.exec(basename(file))?.[1];
}
