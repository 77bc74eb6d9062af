import { expect, test } from "vitest";
import { summarizeNames } from "../../../../lib/output/names.ts";

test("summarizeNames lists the first of many, ordered by index", () => {
  const many = [10, 2, 1, 4, 3].map((index) => `joiner-${index}`);
  expect(summarizeNames(many)).toBe("joiner-1, joiner-2, joiner-3, joiner-4 and 1 more");
  expect(summarizeNames(many.slice(0, 2))).toBe("joiner-2, joiner-10");
});
