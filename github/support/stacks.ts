/** Which stacks a change concerns. */
import { isStackName } from "../../lib/naming/names.ts";
import { UserError } from "../../lib/host/errors.ts";
import { parseJson } from "../../lib/host/json.ts";

/** Stacks that somebody has on his own machine. They are neither reviewed nor deployed. */
const localStacks: readonly string[] = ["vagrant", "example"];

/** The order in which the environments get a change; all others follow by name. */
const rolloutOrder: readonly string[] = ["dev", "staging", "prod"];

/** What cannot change what a stack declares: folders end with a slash. All that is not here can. */
const harmless: readonly RegExp[] = [
  /^(docs|test|machine|github|\.github|\.ci|cli\/development)\//,
  /^[^/]+\.md$/,
  /^(LICENSE|Vagrantfile|renovate\.json|eslint\.config\.mjs|\.dependency-cruiser\.mjs)$/,
  /^\.(gitignore|prettierignore|prettierrc\.json)$/,
];

export function inRolloutOrder(stacks: readonly string[]): string[] {
  const others = stacks.filter((stack) => !rolloutOrder.includes(stack));
  return [...rolloutOrder.filter((stack) => stacks.includes(stack)), ...others.sort()];
}

export function deployedStacks(files: readonly string[]): string[] {
  const stacks = files.flatMap((file) => stackOf(file) ?? []);
  return inRolloutOrder(stacks.filter((stack) => !localStacks.includes(stack)));
}

/**
 * @param files those in the project's folder after the change.
 * @param changed the paths of all files that were added, edited or removed.
 */
export function concernOf(files: readonly string[], changed: readonly string[]) {
  const deployed = deployedStacks(files);
  const own = deployedStacks(changed);
  const concernsAll = changed.some(
    (file) => stackOf(file) === undefined && !harmless.some((pattern) => pattern.test(file)),
  );
  return {
    stacks: concernsAll ? deployed : own.filter((stack) => deployed.includes(stack)),
    removed: own.filter((stack) => !deployed.includes(stack)),
  };
}

function stackOf(file: string): string | undefined {
  const stack = /^Pulumi\.([^/]+)\.yaml$/.exec(file)?.[1];
  return stack !== undefined && isStackName(stack) ? stack : undefined;
}

/** A row of `npm run stacks -- --json`, in the part that is used here. */
interface StackRow {
  readonly name: string;
  readonly ttl: string | null;
  readonly state: string;
}

/** The pull requests whose clusters `npm run stacks -- --json` lists. Without a `ttl` a stack like `pr-12` is somebody's own. */
export function reviewedOn(text: string, file: string): number[] {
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
  return [name, state, ttl === null ? "" : ttl].every((one) => typeof one === "string");
}
