import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { mismatch, originOf } from "../../../../../cli/start/plan.ts";
import type { Stack } from "../../../../../cli/stack/state.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

function origin(stack = "dev", id = "1") {
  const resources = [{ urn: "urn:pulumi:dev::serf::t::seed", type: "t", id }];
  return originOf({ stack, resources, settings: { extends: "common.yaml" } } as unknown as Stack);
}

const root = process.cwd();

beforeEach(() => {
  const clone = temporaryFolder();
  for (const name of ["components", "docker", "lib", "programs", "index.ts", "Pulumi.yaml"]) {
    cpSync(join(root, name), join(clone, name), { recursive: true });
  }
  writeFileSync(join(clone, "Pulumi.dev.yaml"), "config:\n  serf:joiners: 3\n");
  process.chdir(clone);
});

afterEach(() => process.chdir(root));

const other = "was saved with another program or configuration";

test.each([
  ["Pulumi.dev.yaml", "config:\n  serf:joiners: 4\n", other],
  ["programs/converge.ts", "// another one\n", other],
  ["common.yaml", "config:\n  serf:joiners: 4\n", other],
  ["package-lock.json", "{}", other],
  ["Pulumi.prod.yaml", "config:\n  serf:joiners: 5\n", undefined],
])("a plan no longer matches after one of its inputs changes: %s", (file, text, error) => {
  const before = origin();
  writeFileSync(file, text);
  expect(mismatch(before, origin())).toBe(error);
});

test("a plan is for one stack and one state", () => {
  const planned = origin();
  expect(mismatch(planned, origin("prod"))).toBe("is for stack dev");
  expect(mismatch(planned, origin("dev", "2"))).toBe(
    "was saved before the state of stack dev changed",
  );
});
