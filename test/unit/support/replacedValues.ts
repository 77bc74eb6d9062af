/** Copies of a JSON value, each with a different part replaced, at any depth. */
export function* withEachValueReplaced(value: unknown, replacement: unknown): Generator {
  if (typeof value !== "object" || value === null) return;
  for (const [key, part] of Object.entries(value)) {
    for (const changed of [replacement, ...withEachValueReplaced(part, replacement)]) {
      yield Array.isArray(value) ? value.with(Number(key), changed) : { ...value, [key]: changed };
    }
  }
}
