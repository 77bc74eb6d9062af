import { cpSync, globSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { expect, test } from "vitest";
import { goPrograms } from "../../../../../cli/development/goPrograms.ts";
import { hashBuild } from "../../../../../lib/docker/images/buildContext.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

// A new hash replaces containers, and the package, which has no Go tests, must have the hashes of a clone.
test.each(goPrograms())("the Go tests of %s do not count for its image's hash", (program) => {
  const context = program.startsWith("docker/") ? dirname(program) : program;
  const copy = temporaryFolder();
  const module = join(copy, relative(context, program));
  cpSync(context, copy, { recursive: true });
  const hash = hashBuild(context, {});

  writeFileSync(join(module, "new_test.go"), "package main\n");
  expect(hashBuild(copy, {})).toBe(hash);

  for (const file of [".dockerignore", ...globSync(["**/*_test.go", "**/expect"], { cwd: copy })]) {
    rmSync(join(copy, file), { recursive: true });
  }
  expect(hashBuild(copy, {})).toBe(hash);

  writeFileSync(join(module, "new.go"), "package main\n");
  expect(hashBuild(copy, {})).not.toBe(hash);
});
