import { expect, test } from "vitest";
import { errorsIn } from "../../../../lib/settings/stackFile.ts";
import { table } from "../../../../lib/settings/table.ts";
import { settingsErrorsOf } from "../../support/settings.ts";

const list = (depth: number) => `${"[".repeat(depth)}${"]".repeat(depth)}`;
const map = (depth: number) => `${'{"a":'.repeat(depth)}1${"}".repeat(depth)}`;

test.each(Object.keys(table))("%s nested 5,000 deep gets a short error", (key) => {
  for (const value of [list(5000), map(5000), `[${map(5000)}]`, `{"a":${list(5000)}}`]) {
    const errors = settingsErrorsOf({ [key]: value }, { isSecret: () => key !== "tags" });
    for (const error of errors) expect(error.length).toBeLessThan(1000);
  }
});

test("the error names the setting and the limit", () => {
  expect(settingsErrorsOf({ tags: map(101) })).toEqual([
    expect.stringMatching(/^tags .* 100 levels/),
  ]);
  expect(settingsErrorsOf({ events: list(101) })).toEqual([
    expect.stringMatching(/^events .* 100 levels/),
  ]);
  expect(settingsErrorsOf({ tags: map(100) }).join()).not.toContain("levels");
});

test("no depth overflows the check of a stack's file", () => {
  for (const depth of [600, 1200, 5000]) {
    expect(() => errorsIn("file", `config:\n  serf:tags: ${map(depth)}\n`)).not.toThrow();
  }
});
