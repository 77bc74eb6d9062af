/** How many members a change may take down at once. */

/**
 * - A number: all groups share that many permits.
 * - `auto`: each group that serves a version has its own, and the others have no limit.
 * - `all`: no limit.
 */
export type MaxUnavailable = number | "auto" | "all";

/** The limit for all groups together. */
export function budgetOf(maxUnavailable: MaxUnavailable): number {
  return hasBudget(maxUnavailable) ? maxUnavailable : Infinity;
}

export function hasBudget(maxUnavailable: MaxUnavailable): maxUnavailable is number {
  return typeof maxUnavailable === "number";
}

/** The permits that `auto` gives a group with a workload or a declared event. */
export function quarterOf(count: number): number {
  return Math.max(1, Math.floor(count / 4));
}
