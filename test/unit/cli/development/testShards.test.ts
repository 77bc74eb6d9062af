import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { reportName, requireAllShards } from "../../../../cli/development/testShards.ts";

function folderWith(...shards: string[]): string {
  const folder = mkdtempSync(join(tmpdir(), "serf-shards-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const shard of shards) writeFileSync(join(folder, reportName(shard)), "");
  return folder;
}

test("all shards of a suite can be merged", () => {
  expect(() => requireAllShards(folderWith("1/2", "2/2"))).not.toThrow();
});

test("a merge names the shards that are missing", () => {
  expect(() => requireAllShards(folderWith("2/3"))).toThrow("on this commit: 1/3, 3/3.");
  expect(() => requireAllShards(join(folderWith(), "none"))).toThrow("No shard has run");
});

test("shards of two divisions are not merged, since files would count twice", () => {
  expect(() => requireAllShards(folderWith("1/1", "1/2", "2/2"))).toThrow(
    "has results of 1 and of 2 shards",
  );
});
