/** Prints which pull request a commit came from, and which run of a workflow has reviewed it, as JSON. */
import { print, printNote } from "../lib/output/printable.ts";
import { connect, dependabot, explainRefusal } from "./support/api.ts";
import { checked, needed, program } from "./support/program.ts";

const commandLine = {
  usage: "node github/reviewedRun.ts --commit SHA --workflow FILE",
  options: { commit: needed, workflow: needed },
} as const;

await program(commandLine, async ({ values: { commit, workflow } }) => {
  const result = await findRun(checked("commit", commit), workflow);
  if (typeof result === "string") {
    printNote(result);
    process.exitCode = 2;
  } else {
    print(JSON.stringify(result));
  }
});

/** @returns the run, or a message that explains why there is none. */
async function findRun(commit: string, workflow: string) {
  const { octokit, place, name } = connect(process.env);
  const parameters = { ...place, commit_sha: commit, per_page: 100 };
  const pullRequests = await octokit
    .paginate("GET /repos/{owner}/{repo}/commits/{commit_sha}/pulls", parameters)
    .catch(explainRefusal(`list the pull requests of commit ${commit}`, "pull-requests: read"));
  const merged = pullRequests.filter(({ merged_at }) => merged_at);
  // After a rebase merge, `merge_commit_sha` is the pull request's last commit.
  const pullRequest = merged.find(({ merge_commit_sha }) => merge_commit_sha === commit);
  if (pullRequest === undefined) {
    const [part] = merged;
    return part === undefined
      ? `Commit ${commit} is not of a merged pull request, so no review has seen it.`
      : `Commit ${commit} is a part of pull request ${part.number}; its review is of the whole, which is merged as ` +
          `commit ${part.merge_commit_sha ?? "(unknown)"}.`;
  }
  const { number, head } = pullRequest;
  if ((head.repo as { full_name: string } | null)?.full_name !== name) {
    return `Pull request ${number} came from a fork, whose preview has not seen the deployed state: there is no reviewed plan.`;
  }
  const runs = await octokit
    .paginate("GET /repos/{owner}/{repo}/actions/workflows/{workflow_id}/runs", {
      ...place,
      workflow_id: workflow,
      head_sha: head.sha,
      event: "pull_request",
      status: "success",
      per_page: 100,
    })
    .catch(explainRefusal(`list the runs of ${workflow}`, "actions: read"));
  // Forks and other branches can have runs of the same commit with a different workflow, and GitHub does not list the
  // runs of a closed pull request. If one branch had two pull requests, the plan identifies its own; see
  // `reviewedPlan.ts`.
  const matchingRuns = runs.filter(
    ({ head_repository, head_branch, head_sha, pull_requests }) =>
      (head_repository as { full_name: string } | null)?.full_name === name &&
      head_branch === head.ref &&
      head_sha === head.sha &&
      (!pull_requests?.length || pull_requests.some((candidate) => candidate.number === number)),
  );
  const startTime = (run: (typeof matchingRuns)[number]) => run.run_started_at ?? run.created_at;
  const [run] = matchingRuns.sort((a, b) => (startTime(a) < startTime(b) ? 1 : -1));
  if (run === undefined) {
    return (
      `No run of ${workflow} has succeeded for ${head.sha}, the last commit of pull request ${number}: there is no ` +
      "reviewed plan."
    );
  }
  if (run.actor?.login === dependabot) {
    return (
      `Pull request ${number} was previewed for Dependabot, which gets no secrets, so the preview has not seen the ` +
      "deployed state: there is no reviewed plan. To get one, push a commit to Dependabot's branch before you merge."
    );
  }
  return { pullRequest: number, headCommit: head.sha, run: Number(run.id) };
}
