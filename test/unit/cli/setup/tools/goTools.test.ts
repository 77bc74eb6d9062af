import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { buildTools } from "../../../../../cli/setup/tools/goTools.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

/** Builds the tools with a shell script instead of Go. */
function buildWith(script: string, signal = new AbortController().signal) {
  const folder = temporaryFolder();
  const command = join(folder, "go");
  writeFileSync(command, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return buildTools(folder, { command, version: "", root: "", proxy: "" }, false, signal);
}

test("a failure includes all output except the downloads", async () => {
  const failure = buildWith("echo go: downloading b >&2; echo b.go:1: no >&2; exit 2");
  await expect(failure).rejects.toThrow(/`go build` .* are kept\.\nb\.go:1: no\n$/);
});

test("a build is aborted when its result is no longer needed", async () => {
  await expect(buildWith("exec sleep 60", AbortSignal.timeout(50))).rejects.toThrow("aborted");
});
