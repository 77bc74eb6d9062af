import { describe, expect, test } from "vitest";
import type { Trigger } from "../../../workflows/runner.ts";
import { dependabot, failed, nightly, pullRequest, run, secrets } from "./dryRun.ts";

describe("review-stacks.yml", () => {
  const labelled = (action: string, isFork: boolean, ...labels: readonly string[]): Trigger => {
    const trigger = pullRequest(isFork);
    const pull = {
      ...(trigger.event["pull_request"] as object),
      state: action === "closed" ? "closed" : "open",
      labels: labels.map((name) => ({ name })),
    };
    const label = { name: labels[0] ?? "review-stack" };
    return { ...trigger, event: { action, label, pull_request: pull } };
  };
  const environments = { "review-stacks": { secrets } };

  test.each([
    ["brings a stack up", "labeled", ["review-stack"], ["up"]],
    ["brings it up again for a new commit", "synchronize", ["review-stack"], ["up"]],
    ["takes it down", "closed", ["review-stack"], ["down / down"]],
    ["takes it down without the label", "unlabeled", [], ["down / down"]],
    ["ignores other labels", "labeled", ["bug"], []],
    ["ignores the end of others", "closed", ["bug"], []],
  ])("%s: %s, %j", async (_, action, labels, expected) => {
    const trigger = labelled(action, false, ...labels);
    const { jobs, done } = await run("review-stacks.yml", trigger, { environments });
    expect(jobs).toEqual(expected);
    const named = done.flatMap(({ step }) => step.env["STACK"] ?? []);
    expect(new Set(named)).toEqual(new Set(expected.map(() => "pr-5")));
  });

  test("brings nothing up for a pull request that is closed", async () => {
    const { event, ...trigger } = labelled("labeled", false, "review-stack");
    const pull = { ...(event["pull_request"] as object), state: "closed" };
    const late = { ...trigger, event: { ...event, pull_request: pull } };
    expect((await run("review-stacks.yml", late, { environments })).jobs).toEqual([]);
  });

  test.each(["labeled", "synchronize", "closed", "unlabeled"])(
    "does nothing without secrets, for a fork or Dependabot: %s",
    async (action) => {
      const fork = labelled(action, true, "review-stack");
      const bot = { ...labelled(action, false, "review-stack"), actor: dependabot };
      for (const trigger of [fork, bot]) {
        const { jobs } = await run("review-stacks.yml", trigger, { environments });
        expect(jobs).toEqual([]);
      }
    },
  );
});

describe("prune.yml", () => {
  const environments = {
    "review-stacks": { secrets, variables: { DOCKER_HOST: "ssh://reviews.example" } },
  };
  const ended = (list: string) => ({
    endedReviews: { isDone: true, outputs: { "pull-requests": list } },
  });

  test("destroys the stacks that no pull request needs, then the expired ones", async () => {
    const steps = { ...ended("[5,12]"), "serf-cluster stop": failed };
    const { jobs, done } = await run("prune.yml", nightly, { environments, steps });
    const down = [5, 12].map((number) => `down (${number}) / down: failure`);
    expect(jobs).toEqual(["ended", ...down, "outlived"]);
    const stopped = done.filter(({ step }) => step.run?.startsWith("serf-cluster stop"));
    expect(stopped.map(({ step }) => step.env["STACK"])).toEqual(["pr-5", "pr-12"]);
  });

  test("does nothing in a repository without review stacks", async () => {
    const { jobs } = await run("prune.yml", nightly, { steps: { "reach-engine": failed } });
    expect(jobs).toEqual(["ended"]);
  });

  test("destroys only expired stacks if all others are needed", async () => {
    const { jobs } = await run("prune.yml", nightly, { environments, steps: ended("[]") });
    expect(jobs).toEqual(["ended", "outlived"]);
  });
});
