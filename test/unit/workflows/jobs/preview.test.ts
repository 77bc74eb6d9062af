import { describe, expect, test } from "vitest";
import type { Trigger } from "../../../workflows/runner.ts";
import {
  concerned,
  dependabot,
  failed,
  outOfTime,
  pullRequest,
  repository,
  run,
  shared,
} from "./dryRun.ts";

describe("preview.yml", () => {
  test("previews each affected stack for a branch of this repository, and comments", async () => {
    const steps = concerned("dev", "prod");
    const { jobs, done } = await run("preview.yml", pullRequest(false), { steps });
    expect(jobs).toEqual([
      "stacks",
      "deployed (dev)",
      "deployed (prod)",
      "build (dev)",
      "build (prod)",
      "comment",
    ]);
    const preview = done.find(({ step }) => step.run?.includes("--save-plan"))!;
    const expected = { STACK: "dev", PULUMI_CONFIG_PASSPHRASE: "hush", ...shared };
    expect(preview.step.env).toMatchObject(expected);
  });

  test.each([
    ["a fork's change", pullRequest(true)],
    ["Dependabot's change", { ...pullRequest(false), actor: dependabot }],
  ])("gives %s neither secrets nor write permission", async (_, trigger) => {
    const steps = concerned("dev", "prod");
    const { jobs, done } = await run("preview.yml", trigger, { steps });
    expect(jobs).toEqual(["stacks", "fork", "build (dev)", "build (prod)"]);
    expect(JSON.stringify(done)).not.toContain("hush");
    expect(new Set(done.map(({ job }) => JSON.stringify(job.rights)))).toEqual(
      new Set(['{"contents":"read"}']),
    );
  });

  const key = { ENGINE_SSH_KEY: "a key" };
  const hosts = { ...shared, ENGINE_KNOWN_HOSTS: "a host" };
  const runner = { ...shared, ENGINE_RUNNER: "docker-host" };

  test.each([
    ["the repository's key", { secrets: key, variables: hosts }, ""],
    ["a self-hosted runner", { variables: runner }, ""],
    ["no key", { variables: hosts }, "--offline"],
    ["no known hosts", { secrets: key }, "--offline"],
  ])("contacts the engine only if it can: with %s", async (_, given, option) => {
    const steps = concerned("dev");
    const { done } = await run("preview.yml", pullRequest(false), {
      ...given,
      steps,
      environments: {},
    });
    const preview = done.find(({ step }) => step.run?.includes("--save-plan"))!;
    expect(preview.step.env["OFFLINE"]).toBe(option);
    expect(done.some(({ step }) => step.run === "reach-engine")).toBe(option === "");
  });

  test.each([
    ["a branch", pullRequest(false), ["deployed (dev)"]],
    // As if GitHub gave a fork's run the variables.
    ["a fork", { ...pullRequest(true), isFork: false }, []],
    ["Dependabot", { ...pullRequest(false), actor: dependabot }, []],
  ])("uses the self-hosted runner only for a branch's plan: %s", async (_, trigger, expected) => {
    const { done } = await run("preview.yml", trigger, {
      steps: concerned("dev"),
      variables: runner,
    });
    const jobs = done.filter(({ job }) => job.isSelfHosted).map(({ job }) => job.name);
    expect([...new Set(jobs)]).toEqual(expected);
  });

  test("comments when a preview has failed", async () => {
    const steps = { ...concerned("dev"), "--save-plan": failed };
    const { jobs } = await run("preview.yml", pullRequest(false), { steps });
    expect(jobs).toEqual([
      "stacks",
      "deployed (dev): failure",
      "build (dev)",
      "comment",
      "previews",
    ]);
  });

  test("builds without secrets, and fails the required check if that fails", async () => {
    const steps = { ...concerned("dev"), "--build": failed };
    const { jobs, done } = await run("preview.yml", pullRequest(false), { steps });
    expect(jobs.slice(2)).toEqual(["build (dev): failure", "comment", "previews"]);
    expect(JSON.stringify(done.filter(({ job }) => job.name === "build (dev)"))).not.toMatch(
      /hush|s3:/,
    );
  });

  test("does not comment without the review of a preview that timed out", async () => {
    const steps = { ...concerned("dev", "prod"), "--save-plan": outOfTime };
    const { jobs } = await run("preview.yml", pullRequest(false), { steps });
    expect(jobs).toEqual([
      "stacks",
      "deployed (dev): cancelled",
      "deployed (prod): cancelled",
      "build (dev)",
      "build (prod)",
      "previews",
    ]);
  });

  test("runs the job that users require, which always fails, when a fork's preview has failed", async () => {
    const steps = { ...concerned("dev"), "preview --stack": failed };
    const { jobs, done } = await run("preview.yml", pullRequest(true), { steps });
    expect(jobs).toEqual(["stacks", "fork: failure", "build (dev)", "previews"]);
    expect(done.at(-1)!.step.run).toMatch(/\nexit 1\n$/);
  });

  test("previews a branch of this repository on the runner if no backend is set up", async () => {
    const given = { steps: concerned("dev"), variables: {} };
    const { jobs } = await run("preview.yml", pullRequest(false), given);
    expect(jobs).toEqual(["stacks", "fork", "build (dev)", "comment"]);
  });

  test.each([
    ["has", { installs: "true" }, 2],
    ["lacks", {}, 1],
  ])("uses a base only if it has the action, and this one %s it", async (_, outputs, installs) => {
    const steps = { ...concerned("dev"), "installs=true": { isDone: true, outputs } };
    const { done } = await run("preview.yml", pullRequest(true), { steps });
    const scripts = done.filter(({ job }) => job.name === "fork").map(({ step }) => step.run ?? "");
    const countOf = (part: string) => scripts.filter((script) => script.includes(part)).length;
    expect(["prepare-job", "cluster start", "cluster preview"].map(countOf)).toEqual([
      installs,
      installs - 1,
      1,
    ]);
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
    expect(done.some(({ step }) => step.run?.includes("github/comment"))).toBe(true);
    const none = { "download-artifact": failed };
    const other = await run("preview-comment.yml", trigger("eve/cluster"), { steps: none });
    expect(other.jobs).toEqual(["comment"]);
    expect(other.done.some(({ step }) => step.run?.includes("github/comment"))).toBe(false);
  });
});
