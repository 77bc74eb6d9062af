import { spawnSync } from "node:child_process";
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { describeSlowest } from "../../../live/support/run/summary.ts";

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

function addFile(name: string, text: string) {
  writeFileSync(join(folder, name), text);
  onTestFinished(() => rmSync(join(folder, name)));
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

test("names the error of a file's hook", () => {
  const hook = 'afterAll(() => { throw new Error("Still in use.\\nMore."); });';
  addFile("hook.test.js", `test("works", () => {}); ${hook}`);
  expect(vitest("hook").stdout).toContain("failed: hook.test.js (small)\n    Still in use.\nFiles");
});

test("fails merged shards that leave a file out, and names that file", () => {
  addFile("notes.txt", "");
  const shard = vitest("good", "--reporter=blob", "--outputFile.blob=shards/1.json");
  expect(shard.status).toBe(0);
  expect(shard.stdout).toContain(`commit ${commit} with uncommitted changes`);
  const merged = vitest("--merge-reports=shards");
  expect(merged.status).toBe(1);
  expect(merged.stdout).toContain("not run: bad.test.js (small)");
  expect(merged.stdout).toContain("Files: 1 passed, 0 failed, 0 skipped, 2 not run");
});

test("a shard answers only for its own files", () => {
  const { status, stdout } = vitest("good", "partly", "-t", "works", "--shard=1/2");
  expect(status).toBe(0);
  expect(stdout).toContain("Files: 1 passed, 0 failed, 0 skipped, 0 not run");
});

test("counts only the tests that a pattern selects, and names the pattern", () => {
  const { status, stdout } = vitest("-t", "works");
  expect(status).toBe(0);
  expect(stdout).toContain("only /works/:\nFiles: 3 passed, 0 failed, 0 skipped, 0 not run");
  expect(vitest("-t", "root").stdout).toContain(
    "Not root.\nFiles: 0 passed, 0 failed, 1 skipped, 0 not run",
  );
});

test("fails if a pattern selects no test", () => {
  const { status, stdout } = vitest("-t", "wroks");
  expect(status).toBe(1);
  expect(stdout).toContain("No test matches /wroks/.");
});

test("calls a file that --bail has cut short not run", () => {
  // The files share a process. Whichever runs first fails, and the other waits for the cancellation.
  const text = `
    test("fails once", ({ signal }) => {
      globalThis.runs = (globalThis.runs ?? 0) + 1;
      expect(globalThis.runs).toBe(2);
      return new Promise((resolve) => signal.addEventListener("abort", resolve));
    });
    test("works", () => {});`;
  for (const name of ["bail1.test.js", "bail2.test.js"]) addFile(name, text);
  const { stdout } = vitest("bail", "--bail=1", "--maxWorkers=1", "--testTimeout=50000");
  expect(stdout).toContain("Files: 0 passed, 1 failed, 0 skipped, 1 not run");
});

test.each(["SIGINT", "SIGTERM"])("names the files that are left after %s", (signal) => {
  // A thread has the process ID of vitest itself.
  const interrupt = `() => new Promise(() => process.kill(process.pid, "${signal}"))`;
  addFile("stopped.test.js", `test("is interrupted", ${interrupt});`);
  const projects = ["good", "stopped"].map((name, index) => ({
    test: { name, include: [`${name}.test.js`], sequence: { groupOrder: index + 1 } },
  }));
  addFile("ordered.mjs", `export default ${JSON.stringify({ test: { projects } })};`);
  const { status, stdout } = vitest("--config=ordered.mjs", "--globals", "--pool=threads");
  expect(status).not.toBe(0);
  expect(stdout).toContain(
    "interrupted:\n  not run: stopped.test.js (stopped)\nFiles: 1 passed, 0 failed, 0 skipped, 1 not run",
  );
});

test("names the five slowest files, if any has taken over a minute", () => {
  const files = [0.5, 2, 7, 3, 6, 4, 5].map((minutes) => ({
    name: `file-${minutes}`,
    duration: minutes * 60_000,
  }));
  expect(describeSlowest(files)?.split("\n")).toEqual([
    "Slowest files:",
    ...[7, 6, 5, 4, 3].map((minutes) => `  ${minutes}.0 min: file-${minutes}`),
  ]);
  expect(describeSlowest(files.slice(0, 1))).toBeUndefined();
});
