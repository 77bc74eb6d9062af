import { expect, test } from "vitest";
import { parseMarks } from "../../../../lib/apps/releaseMarks.ts";

const file = JSON.stringify({ first: true, second: false });

test("the marks say which containers are released, and which are not", () => {
  expect([...parseMarks(file)]).toEqual([
    ["first", true],
    ["second", false],
  ]);
});

test("a missing, truncated or malformed file has no marks", () => {
  const cutOff = Array.from({ length: file.length }, (_, length) => file.slice(0, length));
  for (const text of [undefined, ...cutOff, "null", "true", '"text"', '{"first":"true"}']) {
    expect(parseMarks(text).size, text).toBe(0);
  }
});
