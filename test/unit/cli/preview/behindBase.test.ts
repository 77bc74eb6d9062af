import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { isBehindBase } from "../../../../cli/preview/behindBase.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const git = (...args: string[]) =>
  execFileSync("git", ["-c", "user.name=a", "-c", "user.email=a@example.com", ...args], {
    encoding: "utf8",
  }).trim();

function commit(file: string): string {
  writeFileSync(file, "changed");
  git("add", "--all");
  git("commit", "--quiet", "--message", file);
  return git("rev-parse", "HEAD");
}

/** Checks out a pull request, after these files were merged. Returns the commit before them. */
function pullRequestAfter(merged: readonly string[]): string {
  const previous = process.cwd();
  process.chdir(temporaryFolder());
  onTestFinished(() => process.chdir(previous));
  git("init", "--quiet");
  const deployed = commit("first");
  merged.forEach(commit);
  commit("proposed");
  return deployed;
}

test.each([
  [[], false],
  [["Pulumi.dev.yaml", "README.md"], false],
  [["Pulumi.prod.yaml"], true],
  [["index.ts", "README.md"], true],
])("after the merge of %j, prod is behind: %s", async (merged, expected) => {
  expect(await isBehindBase("prod", pullRequestAfter(merged))).toBe(expected);
});

test("a commit that the checkout lacks causes no caution", async () => {
  pullRequestAfter(["index.ts"]);
  expect(await isBehindBase("prod", "a".repeat(40))).toBe(false);
});
