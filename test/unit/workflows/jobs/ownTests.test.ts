import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Machine } from "../../../workflows/machine.ts";
import { type Host, runWorkflow } from "../../../workflows/runner.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";
import { nightly, pullRequest, repository, run } from "./dryRun.ts";

test.each(["test-all.yml", "soak.yml"])("%s runs only where it is turned on", async (file) => {
  expect((await run(file, nightly)).jobs).toEqual([]);
  expect((await run(file, nightly, { variables: { LONG_TESTS: "true" } })).jobs).toHaveLength(6);
});

test.each([
  [["Pulumi.prod.yaml"], false],
  [["Pulumi.prod.yaml", "index.ts"], true],
  [["Pulumi.yaml"], true],
  [["examples/stacks/Pulumi.site.yaml"], true],
])("the check test passes for a change to %j, and runs our tests: %s", async (files, expected) => {
  const origin = temporaryFolder();
  const identity = ["-c", "user.name=a", "-c", "user.email=a@example.com"];
  const git = (...args: string[]) => execFileSync("git", ["-C", origin, ...identity, ...args]);
  git("init", "--quiet");
  git("commit", "--quiet", "--allow-empty", "--message=base");
  for (const file of files) {
    mkdirSync(dirname(join(origin, file)), { recursive: true });
    writeFileSync(join(origin, file), "");
  }
  git("add", "--all");
  git("commit", "--quiet", "--message=change");

  const machine = new Machine({ origin, variables: () => ({}) });
  onTestFinished(() => machine.remove());
  let hasTested = false;
  const host: Host = (step, job) => {
    hasTested ||= step.run === ".ci/run";
    const isReal = step.uses !== undefined || step.id === "change";
    return isReal ? machine.host(step, job) : Promise.resolve({ isDone: true });
  };
  const trigger = { ...pullRequest(false), sha: "HEAD" };
  const setup = { repository, token: "", variables: {}, environments: {} };
  const results = await runWorkflow({ folder: ".", id: 1, trigger, setup, host }, "test.yml");
  expect([results["test"]?.result, hasTested]).toEqual(["success", expected]);
});
