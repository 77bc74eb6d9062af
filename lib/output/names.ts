/** Lists of names in messages. */

/** Orders names so that `joiner-2` comes before `joiner-10`. */
export function compareNames(a: string, b: string): number {
  return a.localeCompare(b, "en", { numeric: true });
}

/** The first few names, in natural order. */
export function summarizeNames(names: readonly string[], maxNames = 4): string {
  const shown = names.toSorted(compareNames).slice(0, maxNames).join(", ");
  return names.length > maxNames ? `${shown} and ${names.length - maxNames} more` : shown;
}
