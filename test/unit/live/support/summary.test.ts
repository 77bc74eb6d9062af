import { spawnSync } from "node:child_process";
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";

// The reporter in a real run of vitest, in a repository with three small test files.

const folder = realpathSync(mkdtempSync(join(tmpdir(), "serf-summary-")));
afterAll(() => rmSync(folder, { recursive: true }));

const files = {
  "good.test.js": 'test("works", () => {});',
  "bad.test.js": 'test("works", () => {}); test("breaks", () => expect(1).toBe(2));',
  "partly.test.js": 'test("works", () => {}); test("needs root", ({ skip }) => skip("Not root."));',
  "vitest.config.mjs":
    'export default { test: { name: "small", globals: true, pool: "threads", isolate: false } };',
  ".gitignore": "node_modules\nshards\n",
};

function inFolder(file: string, ...args: string[]) {
  const { status, stdout } = spawnSync(file, args, { cwd: folder, encoding: "utf8" });
  return { status, stdout };
}

function vitest(...args: string[]) {
  const reporter = `--reporter=${resolve("test/live/support/run/summary.ts")}`;
  const program = resolve("node_modules/vitest/vitest.mjs");
  return inFolder(process.execPath, program, "run", reporter, ...args);
}

let commit: string;

beforeAll(() => {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const author = ["-c", "user.name=Test", "-c", "user.email=test@example.com"];
  inFolder("git", "init");
  inFolder("git", "add", "--all");
  inFolder("git", ...author, "commit", "--no-gpg-sign", "--message=Add tests");
  commit = inFolder("git", "rev-parse", "--short=8", "HEAD").stdout.trim();
});

test("names the commit, and every file that failed or skipped a test", () => {
  const [title, ...lines] = vitest().stdout.trim().split("\n");
  expect(title).toMatch(new RegExp(`^Tests of commit ${commit}, [\\d.]+ min on \\d+ cores of `));
  expect(lines).toEqual([
    "  failed: bad.test.js (small)",
    "    breaks",
    "  skipped: partly.test.js (small)",
    "    Not root.",
    "Files: 1 passed, 1 failed, 1 skipped, 0 not run",
  ]);
});

test("fails merged shards that leave a file out, and names that file", () => {
  writeFileSync(join(folder, "notes.txt"), "");
  const shard = vitest("good", "--reporter=blob", "--outputFile.blob=shards/1.json");
  expect(shard.status).toBe(0);
  expect(shard.stdout).toContain(`commit ${commit} with uncommitted changes`);
  const merged = vitest("--merge-reports=shards");
  expect(merged.status).toBe(1);
  expect(merged.stdout).toContain("not run: bad.test.js (small)");
  expect(merged.stdout).toContain("Files: 1 passed, 0 failed, 0 skipped, 2 not run");
});
