import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

const folder = "test/live/quick";

test("no two files of quick tests have a port or a subnet in common, since two run at the same time", () => {
  const owners = new Map<string, string>();
  const files = readdirSync(folder, { recursive: true, encoding: "utf8" });
  for (const file of files.filter((file) => file.endsWith(".test.ts"))) {
    const text = readFileSync(join(folder, file), "utf8");
    const found = text.matchAll(/\b(?:1[78]_?\d{3}|172\.\d+\.\d+)\b/g);
    for (const item of new Set([...found].map(([number]) => number.replace("_", "")))) {
      expect(owners.get(item), `${item} in ${file}`).toBeUndefined();
      owners.set(item, file);
    }
  }
  expect(owners.size).toBeGreaterThan(20);
});
