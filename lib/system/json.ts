import { tryOrUndefined } from "./errors.ts";

/** Parses JSON; undefined if the string is not valid JSON. */
export function parseJson(text: string): unknown {
  return tryOrUndefined(() => JSON.parse(text) as unknown);
}

/** Whether a value is a JSON object. */
export function isMap(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** How deep maps and lists may be nested. Several thousand levels overflow the stack of any recursive function. */
export const maxDepth = 100;

export function isNestedTooDeeply(value: unknown, levelsLeft = maxDepth): boolean {
  if (typeof value !== "object" || value === null) return false;
  return (
    levelsLeft === 0 || Object.values(value).some((part) => isNestedTooDeeply(part, levelsLeft - 1))
  );
}

/** The error for a value that {@link isNestedTooDeeply}. */
export function nestingError(subject: string): string {
  return `${subject} is nested too deeply; it must have at most ${maxDepth} levels of maps and lists`;
}
