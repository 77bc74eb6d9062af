import { expect, test } from "vitest";
import { complaint, runScript } from "./support/programs.ts";
import type { GitHub } from "./support/repository.ts";
import { startGitHub } from "./support/server.ts";

const merge = "a".repeat(40);
const head = "b".repeat(40);
const other = "c".repeat(40);
const pulls = `/repos/acme/serf/commits/${merge}/pulls`;

/** A server with a merged pull request, and with runs of its last commit and of others. */
async function merged(): Promise<GitHub> {
  const github = await startGitHub();
  const others = Array.from({ length: 120 }, (_, index) => ({
    number: 100 + index,
    merged_at: null,
    merge_commit_sha: null,
    head: { sha: merge, repo: null },
  }));
  const pull = {
    number: 7,
    merged_at: "2026-11-27T00:00:00Z",
    merge_commit_sha: merge,
    head: { sha: head, ref: "change", repo: { full_name: "acme/serf" } },
  };
  const later = { ...pull, number: 8, merge_commit_sha: other };
  github.pullRequestsOf.set(merge, [...others, pull, later]);
  const run = {
    head_sha: head,
    head_branch: "change",
    head_repository: { full_name: "acme/serf" },
    pull_requests: [],
    created_at: "2026-11-26T04:00:00Z",
  };
  github.runs = [
    { ...run, id: 11, created_at: "2026-11-26T01:00:00Z" },
    { ...run, id: 12, created_at: "2026-11-26T02:00:00Z", pull_requests: [{ number: 7 }] },
    { ...run, id: 13, head_sha: merge },
    { ...run, id: 14, head_repository: { full_name: "mallory/serf" } },
    { ...run, id: 15, head_repository: null },
    { ...run, id: 16, pull_requests: [{ number: 8 }] },
    // Where both pull requests are closed, GitHub lists the runs of both: https://github.com/con/tinuous/issues/28
    { ...run, id: 17, head_branch: "evil" },
  ];
  return github;
}

const run = (github: GitHub, ...args: readonly string[]) =>
  runScript("reviewedRun", ["--commit", merge, "--workflow", "preview.yml", ...args], github);

test("the pull request and the newest run of its last commit are printed", async () => {
  const github = await merged();
  const printed = (id: number) => ({
    code: 0,
    err: "",
    out: `{"pullRequest":7,"headCommit":"${head}","run":${id}}\n`,
  });
  expect(await run(github)).toEqual(printed(12));
  // A re-run counts from the time it was re-run.
  Object.assign(github.runs[0]!, { run_started_at: "2026-11-26T03:00:00Z" });
  expect(await run(github)).toEqual(printed(11));
});

/** The pull request that was merged, among those of the commit. */
const pullIn = (github: GitHub) => github.pullRequestsOf.get(merge)![120]!;

test.each<[string, (github: GitHub) => void, string]>([
  [
    "the commit was pushed",
    (github) => github.pullRequestsOf.get(merge)!.splice(120),
    `Commit ${merge} is not of a merged pull request, so no review has seen it.`,
  ],
  [
    "the commit is only a part of what was reviewed",
    (github) => Object.assign(pullIn(github), { merge_commit_sha: other }),
    `Commit ${merge} is a part of pull request 7; its review is of the whole, which is merged as commit ${other}.`,
  ],
  [
    "the change came from a fork",
    (github) => Object.assign(pullIn(github), { head: { repo: { full_name: "mallory/serf" } } }),
    "Pull request 7 came from a fork, whose preview has not seen the deployed state: there is no reviewed plan.",
  ],
  [
    "the preview was made for Dependabot",
    ({ runs }) => {
      for (const item of runs) Object.assign(item, { actor: { login: "dependabot[bot]" } });
    },
    "Pull request 7 was previewed for Dependabot, which gets no secrets",
  ],
  [
    "no run has succeeded",
    ({ runs }) => runs.splice(0),
    `No run of preview.yml has succeeded for ${head}, the last commit of pull request 7: there is no reviewed plan.`,
  ],
])("a one-line message says that %s", async (_, change, sentence) => {
  const github = await merged();
  change(github);
  expect(complaint(await run(github), 2)).toContain(sentence);
});

test.each([
  [["--workflow", "nothing.yml"], "GitHub did not list the runs of nothing.yml (404, Not Found)"],
])("it fails with %j", async (args, sentence) => {
  expect(complaint(await run(await merged(), ...args))).toContain(`error: ${sentence}`);
});

test("it fails when GitHub cannot answer", async () => {
  const github = await merged();
  github.refuse(`GET ${pulls}`, { status: 422, message: `No commit found for SHA: ${merge}` });
  expect(complaint(await run(github))).toContain(
    `(422, No commit found for SHA: ${merge}): it does not accept what was sent`,
  );
});
