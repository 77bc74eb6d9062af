/** Which stacks a change affects. */
import { isStackName } from "../../lib/naming/names.ts";
import { UserError } from "../../lib/host/errors.ts";
import { parseJson } from "../../lib/host/json.ts";
import { isInstalled } from "../../lib/host/packageFolder.ts";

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

/** The fields used here of a row of `npm run stacks -- --json`. */
interface StackRow {
  readonly name: string;
  readonly ttl: string | null;
  readonly state: string;
}

/**
 * The pull requests whose clusters `npm run stacks -- --json` lists. A stack like `pr-12` without a `ttl` is a user's
 * own stack, not a review cluster.
 */
export function pullRequestsWithReviewStacks(text: string, file: string): number[] {
  const rows = parseJson(text);
  if (!Array.isArray(rows) || !rows.every(isRow)) {
    throw new UserError(`${file} is not what \`npm run --silent stacks -- --json\` prints.`);
  }
  return rows.flatMap(({ name, ttl, state }) => {
    const [, number] = /^pr-([1-9]\d*)$/.exec(name) ?? [];
    return number !== undefined && ttl !== null && state === "here" ? [Number(number)] : [];
  });
}

function isRow(value: unknown): value is StackRow {
  const { name, ttl, state } = (value ?? {}) as Record<string, unknown>;
  return [name, state, ttl === null ? "" : ttl].every((field) => typeof field === "string");
}
