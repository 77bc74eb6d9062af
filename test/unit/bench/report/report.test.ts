import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { formatSeconds, median, ratio } from "../../../bench/report/figures.ts";
import { renderMarkdown } from "../../../bench/report/markdown.ts";
import { renderSvg, steps } from "../../../bench/report/svg.ts";
import type { Results } from "../../../bench/support/result.ts";

const read = (name: string) => readFileSync(`test/bench/results/${name}`, "utf8");
const results = JSON.parse(read("results.json")) as Results;

test("the published reports match the published figures", () => {
  expect(renderMarkdown(results)).toBe(read("results.md"));
  expect(renderSvg(results)).toBe(read("up.svg"));
});

describe("a report also has", () => {
  test("contenders that are missing, and failures with the first and last line of their reason", () => {
    const failure = {
      contender: "ours",
      joiners: 3,
      round: 2,
      step: "up",
      reason: "a|b\nc\nd\n",
    } as const;
    const missing = { compose: "it was not built" };
    const text = renderMarkdown({ ...results, missing, failures: [failure] });
    expect(text).toContain("**compose is missing**: it was not built");
    expect(text).toContain("| ours | 3 | 2 | up | a\\|b d |");
  });

  test("how the limit's parallelism was set, if it was a contender", () => {
    const given = renderMarkdown({ ...results, parallelismTried: [] });
    expect(given).toContain("This was set with `--parallelism`");
    expect(renderMarkdown({ ...results, limitParallelism: undefined })).not.toContain(
      "parallelism",
    );
  });

  test("ratios and axes without any measurement", () => {
    const none = { ...results, measurements: [] };
    expect(renderMarkdown(none)).toContain("| plain Pulumi | 3 | – | – | – |");
    expect(renderSvg(none)).not.toContain("NaN");
  });
});

test.each([
  [[], undefined],
  [[3], 3],
  [[9, 1, 2], 2],
  [[4, 1, 3, 2], 2.5],
])("the median of %j is %j", (values, expected) => {
  expect(median(values)).toBe(expected);
});

test("nothing is divided by zero, or by what was not measured", () => {
  expect([ratio(3, 2), ratio(3, 0), ratio(3, undefined)]).toEqual([1.5, undefined, undefined]);
});

test.each([
  [undefined, "–"],
  [9.994, "9.99"],
  [9.996, "10.0"],
])("%j seconds are formatted as %s", (value, text) => {
  expect(formatSeconds(value)).toBe(text);
});

test.each([
  [1, 1],
  [7, 7],
  [50.4, 60],
  [120, 120],
])("the axis of %d s ends at %d s", (most, top) => {
  const marks = steps(most);
  expect([marks[0], marks.at(-1)]).toEqual([0, top]);
  expect(marks.length).toBeLessThanOrEqual(9);
});
