/** The name that was probably meant; undefined if none is similar. Case, dashes and underscores do not count. */
export function similarName(typed: string, names: readonly string[]): string | undefined {
  const letters = (name: string) => name.toLowerCase().replaceAll(/[-_]/g, "");
  const tolerances = typed.length < 8 ? [0, 1] : [0, 1, 2];
  return tolerances.flatMap((edits) =>
    names.filter((name) => isWithinEdits(letters(typed), letters(name), edits)),
  )[0];
}

/** An edit adds, removes or replaces a character, or swaps two neighbours. */
function isWithinEdits(a: string, b: string, edits: number): boolean {
  if (a === b) return true;
  if (a[0] === b[0]) return isWithinEdits(a.slice(1), b.slice(1), edits);
  if (edits === 0) return false;
  const matchesFrom = (inA: number, inB: number) =>
    isWithinEdits(a.slice(inA), b.slice(inB), edits - 1);
  const isSwapped = a[0] === b[1] && a[1] === b[0];
  return (
    matchesFrom(1, 0) || matchesFrom(0, 1) || matchesFrom(1, 1) || (isSwapped && matchesFrom(2, 2))
  );
}
