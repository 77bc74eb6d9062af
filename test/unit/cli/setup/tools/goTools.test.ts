import { expect, test } from "vitest";
import { BuildProgress, watchGo } from "../../../../../cli/setup/tools/goTools.ts";

const list = "example.com/a\t/a\tone.go\ttwo.go\nmain\t/b\tmain.go\n";
const sizes = new Map([
  ["/a/one.go", 20],
  ["/a/two.go", 10],
  ["/b/main.go", 10],
]);

test("build progress is the share of source compiled", () => {
  const progress = new BuildProgress();
  progress.expect(list, (file) => sizes.get(file)!);
  expect(progress.done).toBe(0);
  expect(progress.take("example.com/a")).toBe(true);
  expect(progress.done).toBeCloseTo(0.75 * 0.97);
  progress.take("example.com/a");
  progress.take("main");
  // Linking is left.
  expect(progress.done).toBeCloseTo(0.97);
});

test("a package that two builds share counts once, and one in two versions counts twice", () => {
  const progress = new BuildProgress();
  progress.expect(`${list}\n${list}main\t/newer\tmain.go\n`, () => 10);
  progress.take("example.com/a");
  progress.take("main");
  expect(progress.done).toBeCloseTo(0.75 * 0.97);
  progress.take("main");
  expect(progress.done).toBeCloseTo(0.97);
});

test("downloads are a small share of the progress, and complete when compiling begins", () => {
  const progress = new BuildProgress();
  for (let count = 0; count < 2000; count += 1)
    progress.take("go: downloading example.com/a v1.0.0");
  expect(progress.done).toBe(0.1);
  progress.expect(list, (file) => sizes.get(file)!);
  expect(progress.done).toBe(0.1);
});

test("a build with nothing left to compile still reports progress", () => {
  const progress = new BuildProgress();
  progress.expect("\n");
  expect(progress.done).toBeCloseTo(0.97);
});

test("an error is not mistaken for progress", () => {
  expect(new BuildProgress().take("a/b.go:3:1: undefined: c")).toBe(false);
});

/** Runs a shell instead of Go. Lines that begin with `go: downloading` are about its progress. */
function watch(script: string, signal = new AbortController().signal) {
  const options = { cwd: ".", env: process.env, signal };
  return watchGo("sh", ["-c", script], options, (line) => line.startsWith("go: downloading"));
}

test("the output is returned without progress lines", async () => {
  expect(await watch("echo a; echo go: downloading b >&2")).toBe("a\n");
});

test("a failure includes all output except progress lines", async () => {
  const failure = watch("echo go: downloading b >&2; echo b.go:1: no >&2; exit 2");
  await expect(failure).rejects.toThrow(/failed \(exit code 2\).* are kept\.\nb\.go:1: no\n$/);
});

test("a build is aborted when its result is no longer needed", async () => {
  const unwanted = new AbortController();
  const build = watch("exec sleep 60", unwanted.signal);
  unwanted.abort();
  await expect(build).rejects.toThrow("aborted");
});
