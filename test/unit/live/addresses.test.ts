import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

/** The tests on this machine's engine. The Swarm tests have hosts of their own. */
const folders = ["test/live/quick", "test/live/engine", "test/live/long"];

// Several files run at the same time, and a run that is killed leaves its stack until the same file runs again.
test("no two files of live tests have a stack, a port or a subnet in common", () => {
  const owners = new Map<string, string>();
  const files = folders.flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: "utf8" }).map((file) => join(folder, file)),
  );
  for (const file of files.filter((file) => file.endsWith(".test.ts"))) {
    const text = readFileSync(file, "utf8");
    const found = text.matchAll(
      /\b(?:1[78]_?\d{3}|172\.\d+\.\d+|10\.213\.\d+)\b|(?<=const stack = ")e2e-[\w-]+/g,
    );
    for (const item of new Set([...found].map(([number]) => number.replace("_", "")))) {
      expect(owners.get(item), `${item} in ${file}`).toBeUndefined();
      owners.set(item, file);
    }
  }
  expect(owners.size).toBeGreaterThan(100);
});
