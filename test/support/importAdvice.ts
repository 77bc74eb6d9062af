import { expect } from "vitest";
import { parse } from "yaml";

export type Groups = Record<string, { app: Record<string, unknown> }>;

/** Makes the edits of a stack's groups that an import has printed, and nothing else. */
export function followEdits(advice: string, groups: Groups): void {
  const replacement =
    /replace `(.+?)` in groups\.(\S+)\.app\.(\w+) by `(.+?)` in (\w+)(?:, with `(.+?)` in that app)?/g;
  const edits = [...advice.matchAll(replacement)];
  expect(edits, advice).not.toEqual([]);
  for (const [, key = "", group = "", from = "", entry = "", to = "", more = "{}"] of edits) {
    const { app } = groups[group]!;
    const { [key]: removed, ...others } = app[from] as Record<string, unknown>;
    expect(removed).toBeDefined();
    app[from] = others;
    app[to] = { ...(app[to] as object), ...(parse(entry) as object) };
    Object.assign(app, parse(more));
  }
}

/** The content of a new policy file with the policies that an import says to relax. */
export function relaxedPolicies(advice: string): object {
  const [, entry = "", start = ""] = /To relax a policy, add `(.+?)`.* start from `(.+?)`/.exec(
    advice,
  )!;
  const names = advice.match(/(?<=relax the policy )no-[\w-]+/g) ?? [];
  const entries = names.map((name) => entry.replace("NAME", name));
  return { ...(JSON.parse(start) as object), ...(JSON.parse(`{${entries.join()}}`) as object) };
}
