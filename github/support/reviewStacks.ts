/** Which pull requests have a review stack. */
import { UserError } from "../../lib/system/errors.ts";
import { parseJson } from "../../lib/system/json.ts";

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
