import { expect, test } from "vitest";
import { formatTable, wrapCells } from "../../../../lib/output/table.ts";

test("a wide cell is broken at spaces, or where it has none at the width", () => {
  const rows = [
    ["WHAT", "FOUND"],
    ["a", "one two three"],
    ["b", "0123456789"],
    ["", "c"],
  ];
  expect(formatTable(wrapCells(rows, 8))).toBe(
    ["WHAT  FOUND", "a     one two", "      three", "b     01234567", "      89", "      c"].join(
      "\n",
    ),
  );
});
