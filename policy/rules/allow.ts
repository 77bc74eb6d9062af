/** Checks that pass only what they know to be safe. A value that a preview does not know yet is not safe. */
import { type Findings, found } from "./rule.ts";

/**
 * @param safe includes `undefined` if the input may be unset.
 * @param allowed describes the safe values in the message.
 */
export function allowOnly(
  input: string,
  value: unknown,
  safe: readonly unknown[],
  allowed: string,
): string | false {
  return !safe.includes(value) && found(input, value, allowed);
}

/** Passes only a list that is unset or has no items. */
export function requireEmpty(input: string, list: unknown): string | false {
  const isEmpty = list === undefined || (Array.isArray(list) && list.length === 0);
  return !isEmpty && found(input, list, "empty");
}

/** Checks the items of a list that may be unset. */
export function checkEach(
  input: string,
  list: unknown,
  check: (item: unknown) => Findings,
): Findings {
  if (list === undefined) return [];
  return Array.isArray(list) ? list.flatMap(check) : [found(input, list, "a known list")];
}
