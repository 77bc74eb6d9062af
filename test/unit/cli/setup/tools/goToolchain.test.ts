import { expect, test } from "vitest";
import { isNewEnough } from "../../../../../cli/setup/tools/goToolchain.ts";

test.each([
  ["go1.25.11", true],
  ["go1.26", true],
  ["go1.26.0-X:loopvar", true],
  ["go1.25.9", false],
  ["go1.9.11", false],
  ["devel", false],
])("whether %s is as new as 1.25.11: %s", (version, isNew) => {
  expect(isNewEnough(version, "1.25.11")).toBe(isNew);
});
