/** Which stacks a change affects. */
import { isStackName } from "../naming/names.ts";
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
  const stacks = files.flatMap((file) => stackOf(file) ?? []);
  return inRolloutOrder(stacks.filter((stack) => !localStacks.includes(stack)));
}

/**
 * @param files the files in the project root after the change.
 * @param changed the paths of all files that were added, edited or removed.
 */
export function affectedStacks(files: readonly string[], changed: readonly string[]) {
  const deployed = deployedStacks(files);
  const changedStacks = deployedStacks(changed);
  const affectsAll = changed.some(
    (file) => stackOf(file) === undefined && !harmlessPaths.some((pattern) => pattern.test(file)),
  );
  return {
    stacks: affectsAll ? deployed : changedStacks.filter((stack) => deployed.includes(stack)),
    removed: changedStacks.filter((stack) => !deployed.includes(stack)),
  };
}

function stackOf(file: string): string | undefined {
  const stack = /^Pulumi\.([^/]+)\.yaml$/.exec(file)?.[1];
  return stack !== undefined && isStackName(stack) ? stack : undefined;
}
