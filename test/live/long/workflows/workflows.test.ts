import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import type { RunResult, Trigger } from "../../../workflows/runner.ts";
import { containersOf } from "../../support/inspect.ts";
import { configText, removeRemains } from "../../support/project.ts";
import { releasedWithMetrics } from "../../support/released.ts";
import type { Proposal } from "./origin.ts";
import {
  byHand,
  config,
  configFile,
  expectDone,
  github,
  machine,
  operate,
  origin,
  outcome,
  previewOnRunner,
  pullRequest,
  push,
  runFile,
  runs,
  secretsIn,
  stack,
  startApi,
  startMerged,
  withEnvironments,
  withJoiners,
} from "./runs.ts";

// The workflows' own steps, in clones of a repository with this project, with a shared backend, this machine's engine,
// and a mock of GitHub's API. The tests run in order.

beforeAll(() => origin.create(config));
afterAll(() => removeRemains(stack));

test("without a passphrase, a stack with encrypted values is built, and said not to be previewed", async () => {
  await startApi();
  const file = `${configText(config)}  serf:secrets:\n    word:\n      secure: v1:c2FsdA==:c2VjcmV0\n`;
  const trigger = pullRequest(2, await origin.propose({ [configFile]: file }));
  const review = await previewOnRunner({ ...trigger, actor: "dependabot[bot]" });
  expect(review).toContain("**Not previewed, because its file has encrypted values");
});

describe("a fork's change", () => {
  let change: Proposal;
  let reviewedRun: number;
  const stolen = join(machine.folder, "stolen");

  test("is previewed against its base on the runner", async () => {
    await startApi();
    change = await origin.propose({
      ...withJoiners(2),
      // What a fork would do with a write token.
      "github/comment.ts": `import { writeFileSync } from "node:fs"; writeFileSync("${stolen}", "");`,
    });
    expect(await previewOnRunner(pullRequest(3, change, true))).toContain("1 member joins");
    reviewedRun = runs;
  });

  const publish = async (commit: string): Promise<RunResult> => {
    const fork = {
      id: reviewedRun,
      event: "pull_request",
      conclusion: "success",
      head_sha: commit,
      html_url: "https://github.com/acme/serf/actions/runs/41",
      head_repository: { full_name: "eve/serf" },
    };
    const event = { repository: { default_branch: "main" }, workflow_run: fork };
    const run = { name: "workflow_run", ref: "refs/heads/main", event };
    const sha = await origin.git("rev-parse", "main");
    return await runFile("preview-comment.yml", { ...run, sha });
  };

  test("is published by the programs of the main branch", async () => {
    await startApi(3, change.head, "eve/serf");
    expectDone(await publish(change.head), "comment");
    const [comment] = github.commentsOf(3);
    expect(comment?.body).toContain("1 member joins");
    expect(existsSync(stolen)).toBe(false);
  });

  test("is not published if it names another pull request", async () => {
    await startApi(3, change.base);
    expect(outcome(await publish(change.head))).toEqual({ comment: "failure" });
    expect(github.commentsOf(3)).toEqual([]);
  });
});

describe("a change from a branch of the same repository", () => {
  let change: Proposal;
  let reviewedRun: number;

  test("is previewed against the deployed state, and reaches no engine", async () => {
    await operate("start", "--", "--stack", stack);
    change = await origin.propose(withJoiners(2));
    await startApi(5, change.head);
    const results = await runFile("preview.yml", pullRequest(5, change));
    reviewedRun = runs;
    expectDone(results, "stacks", `deployed (${stack})`, `build (${stack})`, "comment");
    expect(machine.summary({ runId: runs, name: `deployed (${stack})` })).toContain(
      "1 member joins",
    );
    expect(github.commentsOf(5).map(({ body }) => body)).toEqual([
      expect.stringContaining("1 member joins"),
    ]);
  });

  test("that cannot be previewed gets a comment, too", async () => {
    const broken = await origin.propose({ [configFile]: "config:\n  serf:joiners: many\n" });
    await startApi(6, broken.head);
    const results = await runFile("preview.yml", pullRequest(6, broken));
    expect(outcome(results)).toEqual({
      stacks: "success",
      [`deployed (${stack})`]: "failure",
      [`build (${stack})`]: "failure",
      comment: "success",
      previews: "failure",
    });
    expect(github.commentsOf(6)[0]?.body).toContain(
      'joiners must be a whole number from 0 to 1000, but is "many"',
    );
    expect(github.commentsOf(6)[0]?.body).toContain("The build check could not run.");
  });

  test("has no secret in its plan", async () => {
    const file = machine.artifact(reviewedRun, `plan-${stack}`, `plan-${stack}.json`);
    const plan = readFileSync(file, "utf8");
    expect(plan).toContain("joiner-2");
    const secrets = secretsIn(
      await operate("pulumi", "--", "stack", "export", "--show-secrets", "--stack", stack),
    );
    expect(secrets.length).toBeGreaterThan(1);
    expect(secrets.filter((secret) => plan.includes(secret))).toEqual([]);
  });

  test("is rolled out by the plan that was reviewed", async () => {
    await origin.git("merge", "--quiet", "--ff-only", change.merge);
    await startMerged(change, reviewedRun);
    const results = await runFile("deploy.yml", push(change.base, change.merge));
    expectDone(results, "reviewed", `${stack} / apply`);
    expect(Object.keys(await containersOf(stack)).sort()).toEqual([
      ...["joiner-1", "joiner-2", "seed"].map((part) => `serf-${stack}-${part}`),
    ]);
  });

  test("is not rolled out twice by one plan", async () => {
    await startMerged(change, reviewedRun);
    const before = await containersOf(stack);
    const results = await runFile("deploy.yml", push(change.base, change.merge));
    expect(outcome(results)).toEqual({ reviewed: "success", [`${stack} / apply`]: "failure" });
    expect(results[`${stack} / apply`]?.log).toMatch(
      /before the state of stack .* preview again: /,
    );
    expect(await containersOf(stack)).toEqual(before);
  });

  test("is not rolled out without a review, except manually", async () => {
    await startApi();
    const before = await origin.git("rev-parse", "main");
    const sha = await origin.commit(withJoiners(1));
    const pushed = await runFile("deploy.yml", push(before, sha));
    expect(outcome(pushed)).toEqual({ reviewed: "failure" });
    expect(pushed["reviewed"]?.log).toContain("is not of a merged pull request");
    expect(pushed["reviewed"]?.log).toContain("Run this workflow by hand");
    const results = await runFile("deploy.yml", await byHand({ stack }));
    expectDone(results, "by-hand / plan", "by-hand / apply");
    expect(Object.keys(await containersOf(stack))).not.toContain(`serf-${stack}-joiner-2`);
  });
});

describe("drift", () => {
  const nightly = async (): Promise<Trigger> => ({
    name: "schedule",
    ref: "refs/heads/main",
    event: {},
    sha: await origin.git("rev-parse", "main"),
  });
  const job = `drift (${stack})`;
  const only = (results: RunResult) => ({ [job]: results[job]!.result });

  test("is an open issue until it is fixed", async () => {
    await startApi();
    await docker(["rm", "--force", `serf-${stack}-joiner-1`]);
    expect(only(await runFile("drift.yml", await nightly()))).toEqual({ [job]: "success" });
    expect(github.issues.map(({ state }) => state)).toEqual(["open"]);
    expect(github.issues[0]?.body).toContain("joiner-1");

    await operate("start", "--", "--stack", stack);
    expect(only(await runFile("drift.yml", await nightly()))).toEqual({ [job]: "success" });
    expect(github.issues.map(({ state }) => state)).toEqual(["closed"]);
  });

  test("that cannot be determined fails the run", async () => {
    await startApi();
    const results = await runFile("drift.yml", await nightly(), withEnvironments("another key"));
    expect(only(results)).toEqual({ [job]: "failure" });
    expect(github.issues).toEqual([]);
  });
});

test("the workflows of 0.5.0 still review and deploy", async () => {
  const names = ["preview", "deploy", "deploy-stack"].map(
    (name) => `.github/workflows/${name}.yml`,
  );
  for (const name of names) {
    writeFileSync(
      join(origin.folder, name),
      await run("git", ["show", `${releasedWithMetrics}:${name}`]),
    );
  }
  origin.renameDev();
  await origin.commit({});
  const change = await origin.propose(withJoiners(2));
  await startApi(5, change.head);
  const previews = await runFile("preview.yml", pullRequest(5, change));
  expectDone(previews, "stacks", `deployed (${stack})`, `build (${stack})`, "comment");
  await origin.git("merge", "--quiet", "--ff-only", change.merge);
  await startMerged(change, runs);
  const results = await runFile("deploy.yml", push(change.base, change.merge));
  expectDone(results, "reviewed", `${stack} / apply`);
  expect(Object.keys(await containersOf(stack))).toContain(`serf-${stack}-joiner-2`);
});
