import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";

/** Prints every module that the process loads. */
const listModules =
  'data:text/javascript,import { registerHooks } from "node:module"; registerHooks({ load(url, context, next) { console.error(url); return next(url, context); } });';

// The start of these scripts is on the critical path of every `up`; see test/bench/README.md.
test.each([
  "lib/cluster/configuration/configurations.ts",
  "programs/converge.ts",
  "programs/hostAgent.ts",
])("%s loads neither the YAML parser nor the apps", (script) => {
  const { stderr } = spawnSync(process.execPath, ["--import", listModules, script], {
    input: "",
    encoding: "utf8",
  });
  const modules = stderr.split("\n");
  expect(modules).toContainEqual(expect.stringContaining("/lib/docker/engine.ts"));
  expect(modules.filter((url) => /\/node_modules\/yaml\/|\/lib\/apps\//.test(url))).toEqual([]);
});
