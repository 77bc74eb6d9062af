/** Prints the pull requests whose review clusters are no longer needed, as a JSON array for a workflow's matrix. */
import { print } from "../lib/output/printable.ts";
import { connect, explainRefusal } from "./support/api.ts";
import { needed, program, readOptionFile } from "./support/program.ts";
import { pullRequestsWithReviewStacks } from "./support/reviewStacks.ts";

const commandLine = {
  usage: "node github/endedReviews.ts --stacks FILE --label NAME",
  options: { stacks: needed, label: needed },
} as const;

await program(commandLine, async ({ values: { stacks: file, label } }) => {
  const text = await readOptionFile("--stacks", file);
  const { octokit, place, name } = connect(process.env);
  const openPullRequests = await octokit
    .paginate("GET /repos/{owner}/{repo}/pulls", { ...place, state: "open", per_page: 100 })
    .catch(explainRefusal(`list the pull requests of ${name}`, "pull-requests: read"));
  const labelled = openPullRequests
    .filter(({ labels }) => labels.some((candidate) => candidate.name === label))
    .map(({ number }) => number);
  const ended = pullRequestsWithReviewStacks(text, file).filter(
    (number) => !labelled.includes(number),
  );
  print(JSON.stringify(ended));
});
