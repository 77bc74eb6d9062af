import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { run } from "../../../lib/system/run.ts";
import { Machine } from "../../workflows/machine.ts";
import { type Host, runWorkflow } from "../../workflows/runner.ts";

// Runs the steps that pass a plan to a rollout, using artifacts created by someone who can push a branch. An artifact
// is an archive of arbitrary files:
// https://docs.github.com/en/actions/concepts/workflows-and-actions/workflow-artifacts

const origin = mkdtempSync(join(tmpdir(), "serf-origin-"));
const stolen = `${origin}-stolen`;
const machine = new Machine({ origin, variables: () => ({}) });
const commit = "b".repeat(40);
const plan = (change?: object) => JSON.stringify({ resourcePlans: {}, serf: { change } });
const reviewed = plan({ pullRequest: 7, commit });
let sha: string;
let runId = 40;

beforeAll(async () => {
  for (const name of [".ci", "github", "lib"]) {
    cpSync(name, join(origin, name), { recursive: true });
  }
  // As in a clone.
  writeFileSync(join(origin, "index.ts"), "");
  // These steps need no packages, so `npm ci` needs no registry.
  writeFileSync(join(origin, "package.json"), '{ "type": "module" }');
  writeFileSync(join(origin, "package-lock.json"), '{ "lockfileVersion": 3, "packages": {} }');
  const git = (...args: string[]) =>
    run("git", ["-C", origin, "-c", "user.name=a", "-c", "user.email=a@example.com", ...args]);
  await git("init", "--quiet");
  await git("config", "uploadpack.allowAnySHA1InWant", "true");
  await git("add", "--all");
  await git("commit", "--quiet", "--message", "main");
  sha = (await git("rev-parse", "HEAD")).trim();
});

afterAll(() => {
  machine.remove();
  rmSync(origin, { recursive: true });
});

beforeEach(() => {
  runId += 1;
});

function pack(name: string, text: string): void {
  const file = machine.artifact(runId, "plan-prod", name);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text, { mode: 0o755 });
}

/** @returns the plan that would be applied, or undefined, with what the job has printed. */
async function rollOut(inputs: object = { "pull-request": "7", commit }) {
  const found: { applied?: string } = {};
  const host: Host = (step, job) => {
    if (step.run?.includes("serf-cluster start") !== true) return machine.host(step, job);
    const show = { ...step, run: 'cat "$PLAN"' };
    return machine.host(show, job).then((result) => {
      found.applied = result.log!.split("\n").slice(1).join("\n");
      return result;
    });
  };
  const secrets = { ENGINE_SSH_KEY: "a key", PULUMI_CONFIG_PASSPHRASE: "hush" };
  const setup = {
    repository: "acme/serf",
    token: "token",
    variables: {},
    environments: { prod: { secrets, variables: { ENGINE_KNOWN_HOSTS: "a host's key" } } },
  };
  const trigger = { name: "push", sha, ref: "refs/heads/main", event: {} };
  const given = { ...trigger, inputs: { stack: "prod", run: String(runId), ...inputs } };
  const results = await runWorkflow(
    { folder: ".", id: 1000 + runId, trigger: given, setup, host },
    "deploy-stack.yml",
  );
  return { ...found, log: results["apply"]!.log };
}

test("only the plan is taken, and no program of the checkout is replaced", async () => {
  pack("plan-prod.json", reviewed);
  for (const program of [".ci/reach-engine", "github/reviewedPlan.ts", "lib/system/errors.ts"]) {
    pack(program, `#!/bin/sh\n: >${stolen}\n`);
  }
  const { applied, log } = await rollOut();
  expect(applied, log).toBe(reviewed);
  expect(existsSync(stolen)).toBe(false);
});

test.each([
  [
    "another pull request",
    plan({ pullRequest: 8, commit }),
    `belongs to pull request 8 at ${commit}`,
  ],
  [
    "another commit",
    plan({ pullRequest: 7, commit: "c".repeat(40) }),
    `belongs to pull request 7 at ${"c".repeat(40)}`,
  ],
  ["none", plan(), "belongs to no pull request"],
  ["nothing", "{}", "is not a plan that `preview --save-plan` has saved"],
])("a plan of %s is rejected before the engine's key is available", async (_, text, sentence) => {
  pack("plan-prod.json", text);
  const { applied, log } = await rollOut();
  expect(applied).toBeUndefined();
  expect(log).toContain(sentence);
  expect(log).not.toContain("reach-engine");
});

test("a link is not followed", async () => {
  pack("other", reviewed);
  symlinkSync("other", machine.artifact(runId, "plan-prod", "plan-prod.json"));
  const { applied, log } = await rollOut();
  expect(applied).toBeUndefined();
  expect(log).toContain("is not a regular file");
});

test("a workflow that names no pull request, as before, gets its plan", async () => {
  pack("plan-prod.json", plan());
  expect((await rollOut({})).applied).toBe(plan());
});

test("a preview on GitHub records which pull request its plan belongs to", async () => {
  const { proposedChange } = await import("../../../lib/review/preview.ts");
  const event = join(machine.folder, "payload.json");
  writeFileSync(
    event,
    JSON.stringify({ number: 7, pull_request: { number: 7, head: { sha: commit } } }),
  );
  const env = { GITHUB_EVENT_NAME: "pull_request", GITHUB_EVENT_PATH: event };
  expect(proposedChange(env)).toEqual({ pullRequest: 7, commit });
  expect(proposedChange({ ...env, GITHUB_EVENT_NAME: "workflow_dispatch" })).toBeUndefined();
});
