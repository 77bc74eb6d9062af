import { describe, expect, test } from "vitest";
import {
  type ReadyStep,
  runWorkflow,
  type RunningJob,
  type Setup,
  type StepResult,
  type Trigger,
} from "../../workflows/runner.ts";

// Which jobs of each workflow run, and what they receive. The steps do nothing here.

const repository = "acme/cluster";
const secrets = { PULUMI_CONFIG_PASSPHRASE: "hush", ENGINE_SSH_KEY: "hush" };
const stacks = ["dev", "staging", "prod"];
const ofStacks = Object.fromEntries(
  ["", "preview-", "drift-"].flatMap((kind) =>
    stacks.map((stack) => [`${kind}${stack}`, { secrets }]),
  ),
);

interface Given {
  readonly environments?: Setup["environments"];
  readonly variables?: Readonly<Record<string, string>>;
  /** A step's outcome, keyed by a part of its JSON, such as its command. The first match wins. Default: success. */
  readonly steps?: Readonly<Record<string, StepResult>>;
}

const failed = { isDone: false };
const outOfTime = { isDone: false, isCancelled: true };

const shared = { PULUMI_BACKEND_URL: "s3://state" };

async function run(
  file: string,
  trigger: Trigger,
  { variables = shared, steps = {}, environments = ofStacks }: Given = {},
) {
  const done: { readonly job: RunningJob; readonly step: ReadyStep }[] = [];
  const host = (step: ReadyStep, job: RunningJob) => {
    done.push({ job, step });
    const text = JSON.stringify(step);
    const known = Object.entries(steps).find(([part]) => text.includes(part));
    return Promise.resolve(known?.[1] ?? { isDone: true });
  };
  const setup = { repository, token: "token", variables, environments };
  const results = await runWorkflow({ folder: ".", id: 7, trigger, setup, host }, file);
  /** The jobs that ran, with the result of each one that did not succeed. */
  const jobs = Object.entries(results)
    .filter(([, { result }]) => result !== "skipped")
    .map(([name, { result }]) => (result === "success" ? name : `${name}: ${result}`));
  return { jobs, done };
}

const concerned = (...list: string[]): NonNullable<Given["steps"]> => ({
  concernedStacks: { isDone: true, outputs: { stacks: JSON.stringify(list) } },
});

function pullRequest(isFork: boolean): Trigger {
  const head = { sha: "b".repeat(40), repo: { full_name: isFork ? "eve/cluster" : repository } };
  const event = { pull_request: { number: 5, head, base: { sha: "a".repeat(40) } } };
  return { name: "pull_request", sha: "c".repeat(40), ref: "refs/pull/5/merge", event, isFork };
}

const dependabot = "dependabot[bot]";

const push: Trigger = {
  name: "push",
  sha: "d".repeat(40),
  ref: "refs/heads/main",
  event: { before: "a".repeat(40) },
};

const nightly: Trigger = { name: "schedule", sha: "", ref: "refs/heads/main", event: {} };

const reviewed = {
  reviewedRun: {
    isDone: true,
    outputs: { found: '{"pullRequest":5,"headCommit":"abc","run":41}' },
  },
};

describe("preview.yml", () => {
  test("previews each affected stack for a branch of this repository, and comments", async () => {
    const steps = concerned("dev", "prod");
    const { jobs, done } = await run("preview.yml", pullRequest(false), { steps });
    expect(jobs).toEqual(["stacks", "deployed (dev)", "deployed (prod)", "comment"]);
    const preview = done.find(({ step }) => step.run?.startsWith("npm run preview"))!;
    const expected = { STACK: "dev", PULUMI_CONFIG_PASSPHRASE: "hush", ...shared };
    expect(preview.step.env).toMatchObject(expected);
  });

  test.each([
    ["a fork's change", pullRequest(true)],
    ["Dependabot's change", { ...pullRequest(false), actor: dependabot }],
  ])("gives %s neither secrets nor write permission", async (_, trigger) => {
    const steps = concerned("dev", "prod");
    const { jobs, done } = await run("preview.yml", trigger, { steps });
    expect(jobs).toEqual(["stacks", "fork"]);
    expect(JSON.stringify(done)).not.toContain("hush");
    expect(new Set(done.map(({ job }) => JSON.stringify(job.rights)))).toEqual(
      new Set(['{"contents":"read"}']),
    );
  });

  test("comments when a preview has failed", async () => {
    const steps = { ...concerned("dev"), "npm run preview": failed };
    const { jobs } = await run("preview.yml", pullRequest(false), { steps });
    expect(jobs).toEqual(["stacks", "deployed (dev): failure", "comment"]);
  });

  test("does not comment without the review of a preview that timed out", async () => {
    const steps = { ...concerned("dev", "prod"), "npm run preview": outOfTime };
    const { jobs } = await run("preview.yml", pullRequest(false), { steps });
    expect(jobs).toEqual(["stacks", "deployed (dev): cancelled", "deployed (prod): cancelled"]);
  });

  test("previews a branch of this repository on the runner if no backend is set up", async () => {
    const given = { steps: concerned("dev"), variables: {} };
    const { jobs } = await run("preview.yml", pullRequest(false), given);
    expect(jobs).toEqual(["stacks", "fork", "comment"]);
  });

  test("previews nothing if no stack is affected, and updates the comment", async () => {
    const { jobs } = await run("preview.yml", pullRequest(false), { steps: concerned() });
    expect(jobs).toEqual(["stacks", "comment"]);
  });
});

describe("preview-comment.yml", () => {
  const trigger = (head: string, event = "pull_request", login = "anna"): Trigger => ({
    name: "workflow_run",
    sha: "a".repeat(40),
    ref: "refs/heads/main",
    event: {
      repository: { default_branch: "main" },
      workflow_run: {
        id: 7,
        event,
        conclusion: "success",
        head_sha: "b".repeat(40),
        head_repository: { full_name: head },
        actor: { login },
      },
    },
  });

  test.each([
    ["a fork's change", "eve/cluster", "pull_request", "eve", ["comment"]],
    ["Dependabot's change", repository, "pull_request", dependabot, ["comment"]],
    ["an own branch's", repository, "pull_request", "anna", []],
    ["anything else of a fork", "eve/cluster", "push", "eve", []],
  ])("is for %s", async (_, head, event, login, expected) => {
    const { jobs, done } = await run("preview-comment.yml", trigger(head, event, login));
    expect(jobs).toEqual(expected);
    const refs = done.flatMap(({ step }) => step.with["ref"] ?? []);
    expect(refs.filter((ref) => ref !== "main")).toEqual([]);
  });

  test("posts nothing if the run left no review", async () => {
    const { done } = await run("preview-comment.yml", trigger("eve/cluster"));
    expect(done.some(({ step }) => step.run?.includes("comment.ts"))).toBe(true);
    const none = { "download-artifact": failed };
    const other = await run("preview-comment.yml", trigger("eve/cluster"), { steps: none });
    expect(other.jobs).toEqual(["comment"]);
    expect(other.done.some(({ step }) => step.run?.includes("comment.ts"))).toBe(false);
  });
});

describe("deploy.yml", () => {
  const all = { ...concerned("dev", "staging", "prod"), ...reviewed };
  const applied = (done: readonly { readonly step: ReadyStep }[]) =>
    done.flatMap(({ step }) => (step.run?.startsWith("npm start") ? [step.env["STACK"]] : []));

  test("rolls out stack by stack, by the plan of the reviewed run", async () => {
    const { jobs, done } = await run("deploy.yml", push, { steps: all });
    expect(jobs).toEqual(["reviewed", "dev / apply", "staging / apply", "prod / apply"]);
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

  test("skips stacks that the change does not affect", async () => {
    const steps = { ...concerned("prod"), ...reviewed };
    const { done } = await run("deploy.yml", push, { steps });
    expect(applied(done)).toEqual(["prod"]);
  });

  test("stops at the first stack that fails", async () => {
    const steps = { ...all, "npm start": failed };
    const { jobs, done } = await run("deploy.yml", push, { steps });
    expect(jobs).toEqual(["reviewed", "dev / apply: failure"]);
    expect(applied(done)).toEqual(["dev"]);
  });

  test.each(stacks)("stops at %s when it times out there", async (last) => {
    const steps = { [`"STACK":"${last}"`]: outOfTime, ...all };
    const { jobs, done } = await run("deploy.yml", push, { steps });
    expect(jobs.at(-1)).toBe(`${last} / apply: cancelled`);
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

  test("a manual run deploys no other branch", async () => {
    expect((await run("deploy.yml", byHand("refs/heads/mine"))).jobs).toEqual([]);
  });

  test.each([
    ["fails", failed, "failure"],
    ["runs out of time", outOfTime, "cancelled"],
  ])("a manual run applies nothing when the plan %s", async (_, result, plan) => {
    const steps = { "npm run preview": result };
    const { jobs } = await run("deploy.yml", byHand("refs/heads/main"), { steps });
    expect(jobs).toEqual([`by-hand / plan: ${plan}`]);
  });
});

describe("drift.yml", () => {
  test("checks every stack, even after one has failed", async () => {
    const steps = { "npm run --silent drift": failed };
    const { jobs, done } = await run("drift.yml", nightly, { steps });
    expect(jobs).toEqual(stacks.map((stack) => `drift (${stack}): failure`));
    expect(done.some(({ step }) => step.run?.includes("driftIssue"))).toBe(false);
  });
});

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
  const environments = { "review-stacks": { secrets } };
  const ended = (list: string) => ({
    endedReviews: { isDone: true, outputs: { "pull-requests": list } },
  });

  test("destroys the stacks that no pull request needs, then the expired ones", async () => {
    const steps = { ...ended("[5,12]"), "npm stop": failed };
    const { jobs, done } = await run("prune.yml", nightly, { environments, steps });
    const down = [5, 12].map((number) => `down (${number}) / down: failure`);
    expect(jobs).toEqual(["ended", ...down, "outlived"]);
    const stopped = done.filter(({ step }) => step.run?.startsWith("npm stop"));
    expect(stopped.map(({ step }) => step.env["STACK"])).toEqual(["pr-5", "pr-12"]);
  });

  test("destroys only expired stacks if all others are needed", async () => {
    const { jobs } = await run("prune.yml", nightly, { environments, steps: ended("[]") });
    expect(jobs).toEqual(["ended", "outlived"]);
  });
});
