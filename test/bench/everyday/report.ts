import { markdownTable } from "../../../lib/output/table.ts";
import { formatRatio, formatSeconds, formatSpread, median } from "../report/figures.ts";
import { machinePart } from "../report/markdown.ts";
import type { Setting } from "../support/result.ts";
import type { Pair } from "./changes.ts";

/** The pairs of each change, by the titles of the stack and the change. */
export type Pairs = ReadonlyMap<string, ReadonlyMap<string, readonly Pair[]>>;

/** Renders everyday.md. */
export function renderEveryday(pairs: Pairs, setting: Setting): string {
  const parts = [
    "# Everyday changes",
    `Measured on ${setting.date.slice(0, 10)}. Each figure is the median of the pairs, with the minimum and maximum in ` +
      "parentheses. The base is an `up` without changes, unless the row names another. README.md describes the method.",
    ...[...pairs].flatMap(([stack, changes]) => [`## ${stack}`, tableOf(changes)]),
    ...machinePart(setting),
  ];
  return `${parts.join("\n\n")}\n`;
}

function tableOf(changes: ReadonlyMap<string, readonly Pair[]>): string {
  const rows = [...changes].map(([title, pairs]) => {
    const ratios = pairs.map(([change, base]) => change / base);
    return [
      title,
      formatSeconds(median(pairs.map(([change]) => change))),
      formatSeconds(median(pairs.map(([, base]) => base))),
      `${formatRatio(median(ratios))} (${formatSpread(ratios)})`,
      String(pairs.length),
    ];
  });
  return markdownTable([["change", "seconds", "base", "ratio", "pairs"], ...rows]);
}
