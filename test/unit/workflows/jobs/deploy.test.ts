import { describe, expect, test } from "vitest";
import type { ReadyStep, Trigger } from "../../../workflows/runner.ts";
import { concerned, failed, ofStacks, outOfTime, pullRequest, run, stacks } from "./dryRun.ts";

const push: Trigger = {
  name: "push",
  sha: "d".repeat(40),
  ref: "refs/heads/main",
  event: { before: "a".repeat(40) },
};

const reviewed = {
  reviewedRun: {
    isDone: true,
    outputs: { found: '{"pullRequest":5,"headCommit":"abc","run":41}' },
  },
};

describe("deploy.yml", () => {
  const all = { ...concerned("dev", "staging", "prod"), ...reviewed };
  const applied = (done: readonly { readonly step: ReadyStep }[]) =>
    done.flatMap(({ step }) =>
      step.run?.includes("serf-cluster start") ? [step.env["STACK"]] : [],
    );

  test("rolls out stack by stack, by the plan of the reviewed run", async () => {
    const { jobs, done } = await run("deploy.yml", push, { steps: all });
    expect(jobs).toEqual(["reviewed", "dev / apply", "others (staging) / apply", "prod / apply"]);
    expect(applied(done)).toEqual(stacks);
    const runs = done.flatMap(({ step }) => step.with["run-id"] ?? []);
    expect(runs).toEqual(["41", "41", "41"]);
    const checked = done.filter(({ step }) => step.run?.includes("reviewedPlan"));
    expect(checked.map(({ step: { env } }) => [env["PULL_REQUEST"], env["COMMIT"]])).toEqual(
      stacks.map(() => ["5", "abc"]),
    );
  });

  test("gives only prod's jobs access to what belongs to prod", async () => {
    const own = {
      secrets: { PULUMI_CONFIG_PASSPHRASE: "prod's own" },
      variables: { PULUMI_BACKEND_URL: "s3://prod" },
    };
    const environments = { ...ofStacks, prod: own, "preview-prod": own, "drift-prod": own };
    const previewed = { steps: concerned(...stacks), environments };
    const previews = await run("preview.yml", pullRequest(false), previewed);
    const rollOut = await run("deploy.yml", push, { steps: all, environments });
    const given = [...previews.done, ...rollOut.done]
      .filter(({ step }) => "PULUMI_CONFIG_PASSPHRASE" in step.env)
      .map(({ step: { env } }) => [env["STACK"], env["PULUMI_BACKEND_URL"]]);
    const expected = stacks.map((stack) => [stack, stack === "prod" ? "s3://prod" : "s3://state"]);
    expect(given).toEqual([...expected, ...expected]);
    expect(
      JSON.stringify(previews.done.filter(({ job }) => !job.name.includes("prod"))),
    ).not.toContain("prod's own");
  });

  test("deploys a stack that no workflow names, before prod", async () => {
    const steps = { ...concerned(...stacks, "qa"), ...reviewed };
    const { done } = await run("deploy.yml", push, { steps });
    expect(applied(done)).toEqual(["dev", "staging", "qa", "prod"]);
  });

  test("skips stacks that the change does not affect", async () => {
    const steps = { ...concerned("prod"), ...reviewed };
    const { done } = await run("deploy.yml", push, { steps });
    expect(applied(done)).toEqual(["prod"]);
  });

  test("stops at the first stack that fails", async () => {
    const steps = { ...all, "serf-cluster start": failed };
    const { jobs, done } = await run("deploy.yml", push, { steps });
    expect(jobs).toEqual(["reviewed", "dev / apply: failure"]);
    expect(applied(done)).toEqual(["dev"]);
  });

  test.each(stacks)("stops at %s when it times out there", async (last) => {
    const steps = { [`"STACK":"${last}"`]: outOfTime, ...all };
    const { jobs, done } = await run("deploy.yml", push, { steps });
    expect(jobs.at(-1)).toBe(`${last.replace("staging", "others ($&)")} / apply: cancelled`);
    expect(applied(done)).toEqual(stacks.slice(0, stacks.indexOf(last)));
  });

  test("changes nothing without a reviewed plan", async () => {
    const steps = { ...all, reviewedRun: failed };
    const { jobs, done } = await run("deploy.yml", push, { steps });
    expect(jobs).toEqual(["reviewed: failure"]);
    expect(applied(done)).toEqual([]);
  });

  test("does nothing if no backend is set up, or no stack is affected", async () => {
    expect((await run("deploy.yml", push, { variables: {} })).jobs).toEqual([]);
    const { jobs } = await run("deploy.yml", push, { steps: concerned() });
    expect(jobs).toEqual(["reviewed"]);
  });

  const byHand = (ref: string): Trigger => ({
    name: "workflow_dispatch",
    sha: "d".repeat(40),
    ref,
    event: {},
    inputs: { stack: "staging" },
  });

  test("a manual run creates a plan for one stack and applies it", async () => {
    const { jobs, done } = await run("deploy.yml", byHand("refs/heads/main"));
    expect(jobs).toEqual(["by-hand / plan", "by-hand / apply"]);
    expect(done.flatMap(({ step }) => step.with["run-id"] ?? [])).toEqual(["7"]);
  });

  test("a manual run makes its plan with the engine, before any reviewer is asked", async () => {
    const secrets = { ENGINE_SSH_KEY: "the key for drift" };
    const environments = { "drift-staging": { secrets } };
    const { done } = await run("deploy.yml", byHand("refs/heads/main"), { environments });
    const steps = done.filter(({ job }) => job.name === "by-hand / plan").map(({ step }) => step);
    expect(steps.find(({ run }) => run === "reach-engine")?.env).toMatchObject(secrets);
    expect(JSON.stringify(steps)).not.toMatch(/offline/i);
  });

  describe("a stack that waits for an approval", () => {
    const waiting = (stack: string) => ({
      isDone: true,
      outputs: { stacks: JSON.stringify(stacks), others: '["staging"]', waiting: `["${stack}"]` },
    });

    test.each(stacks)("gets only a new plan after a merge: %s", async (stack) => {
      const steps = { waitingStacks: waiting(stack), ...reviewed };
      const { done } = await run("deploy.yml", push, { steps });
      expect(applied(done)).toEqual(stacks.filter((other) => other !== stack));
      const advised = done.filter(({ step }) => step.run?.includes("To approve"));
      expect(advised.map(({ step }) => step.env["STACK"])).toEqual([stack]);
    });

    test("gets only a new plan from a manual run", async () => {
      const steps = { waitingStacks: waiting("staging") };
      const { jobs } = await run("deploy.yml", byHand("refs/heads/main"), { steps });
      expect(jobs).toEqual(["by-hand / plan"]);
    });

    test("gets the plan that a person names", async () => {
      const trigger = { ...byHand("refs/heads/main"), inputs: { stack: "staging", plan: "41" } };
      const { jobs, done } = await run("deploy.yml", trigger);
      expect(jobs).toEqual(["by-hand / apply"]);
      expect(done.flatMap(({ step }) => step.with["run-id"] ?? [])).toEqual(["41"]);
    });
  });

  test("a manual run deploys no other branch, and says so, as it does without a backend", async () => {
    expect((await run("deploy.yml", byHand("refs/heads/mine"))).jobs).toEqual(["refused"]);
    const { jobs } = await run("deploy.yml", byHand("refs/heads/main"), { variables: {} });
    expect(jobs).toEqual(["refused"]);
  });

  test.each([
    ["fails", failed, "failure"],
    ["runs out of time", outOfTime, "cancelled"],
  ])("a manual run applies nothing when the plan %s", async (_, result, plan) => {
    const steps = { "serf-cluster preview": result };
    const { jobs } = await run("deploy.yml", byHand("refs/heads/main"), { steps });
    expect(jobs).toEqual([`by-hand / plan: ${plan}`]);
  });
});

test.each([
  ["refs/heads/master", ["reviewed"]],
  ["refs/heads/main", []],
  ["refs/tags/master", []],
])("where master is the default branch, %s runs %j", async (ref, expected) => {
  const trigger = { ...push, ref, event: { repository: { default_branch: "master" } } };
  expect((await run("deploy.yml", trigger, { steps: concerned() })).jobs).toEqual(expected);
  const byHand = { ...trigger, name: "workflow_dispatch", inputs: { stack: "dev" } };
  expect((await run("deploy.yml", byHand)).jobs).toEqual(
    expected.length > 0 ? ["by-hand / plan", "by-hand / apply"] : ["refused"],
  );
});
