/** What may become of a setting's value outside its stack. `lib/review` acts on it. */
import { isMap, parseJson } from "../../system/json.ts";

/**
 * Whether a review may print the value, and whether a review stack gets a copy of it.
 *
 * - Do not print secrets, or free text in which people also put passwords: a review is published where the stack's file
 *   may not be.
 * - Do not copy what leads to a real deployment, collides with another stack, or outlives the review.
 */
type Sharing = "printAndCopy" | "printOnly" | "copyOnly" | "never";

/** The entry of a setting, or of a part of one. A part can only be shared less than the whole. */
export interface Shared {
  readonly sharing: Sharing;
  /** The entries of a map with fixed keys. Default: none. */
  readonly parts?: Readonly<Record<string, Shared>>;
  /** The entry of each item of a list, or of a map whose keys the user chooses. Default: none. */
  readonly each?: Shared;
  /** Returns what a review stack gets instead of the value, or undefined to leave it out. Default: the value. */
  readonly copyAs?: (value: unknown) => unknown;
}

export function mayPrint({ sharing }: Shared): boolean {
  return sharing === "printAndCopy" || sharing === "printOnly";
}

export function mayCopy({ sharing }: Shared): boolean {
  return sharing === "printAndCopy" || sharing === "copyOnly";
}

/** The entry for one key of a value. A key without an entry is shared like the whole. */
export function partOf({ sharing, parts = {}, each }: Shared, key: string): Shared {
  return Object.hasOwn(parts, key) ? parts[key]! : (each ?? { sharing });
}

/** Pulumi also takes a map or a list as a string of JSON. This parses such a string, if the entry looks into the value. */
export function withParts(value: unknown, { parts, each, copyAs }: Shared): unknown {
  const parsed = typeof value === "string" && (parts ?? each ?? copyAs) ? parseJson(value) : value;
  return isMap(parsed) || Array.isArray(parsed) ? parsed : value;
}
