/** Maintains a single pull request comment with the reviews of the affected stacks. */
import { lstat, readFile } from "node:fs/promises";
import { UserError } from "../lib/system/errors.ts";
import { print } from "../lib/output/printable.ts";
import { connect, createOnce, dependabot, once, explainRefusal } from "./support/api.ts";
import { checked, needed, program, text } from "./support/program.ts";
import { commentOf, markerOf, parseReview } from "./support/review.ts";

const commandLine = {
  usage:
    "node github/comment.ts --pull-request N [--commit SHA] [--run-url URL] [--review-stack] [FILE…]",
  options: {
    "pull-request": needed,
    commit: text,
    "run-url": text,
    "review-stack": { type: "boolean" },
  },
  allowPositionals: true,
} as const;

const permission = "pull-requests: write";

await program(commandLine, async ({ values, positionals: files }) => {
  const number = Number(checked("pull-request", values["pull-request"]));
  const runUrl = checked("run-url", values["run-url"]);
  const commit = checked("commit", values.commit);
  const reviews = await Promise.all(
    files.map(async (file) => parseReview(await readText(file), file)),
  );
  const { octokit, place, name, own } = connect(process.env);
  const { data: pullRequest } = await octokit
    .request("GET /repos/{owner}/{repo}/pulls/{pull_number}", { ...place, pull_number: number })
    .catch(explainRefusal(`show pull request ${number} of ${name}`, "pull-requests: read"));
  const { sha, repo } = pullRequest.head;
  // A fork's run reports its own pull request number, so it could name someone else's.
  if (commit !== undefined && commit !== sha) {
    throw new UserError(
      `Pull request ${number} is at commit ${sha}, but the review is of ${commit}; its comment is left as it is.`,
    );
  }
  // The fork or the user may have been deleted.
  const isFork = (repo as { full_name: string } | null)?.full_name !== name;
  const author = (pullRequest.user as { login: string } | null)?.login;
  const bot = author === dependabot ? "Dependabot" : undefined;
  const writtenFor = isFork ? "a fork" : bot;
  const isReviewStack = values["review-stack"];
  const body = commentOf({ reviews, writtenFor, commit, runUrl, isReviewStack });

  const comments = "/repos/{owner}/{repo}/issues/{issue_number}/comments";
  const issue = { ...place, issue_number: number };
  const find = async () => {
    const allComments = await octokit
      .paginate(`GET ${comments}`, { ...issue, per_page: 100 })
      .catch(explainRefusal(`list the comments of pull request ${number}`, permission));
    return (await own(markerOf({ isReviewStack }), allComments))[0];
  };
  const existing = await find();
  if (existing?.body === body) {
    print(`Comment ${existing.id} on pull request ${number} is up to date.`);
  } else if (existing !== undefined) {
    const edited = { ...place, comment_id: Number(existing.id), body };
    await octokit
      .request("PATCH /repos/{owner}/{repo}/issues/comments/{comment_id}", edited)
      .catch(explainRefusal(`edit comment ${existing.id} on pull request ${number}`, permission));
    print(`Updated comment ${existing.id} on pull request ${number}.`);
  } else if (reviews.length === 0) {
    print(`The change concerns no stack, and pull request ${number} has no comment.`);
  } else {
    const create = async () =>
      (await octokit.request(`POST ${comments}`, { ...issue, body, ...once })).data;
    const { id } = await createOnce(find, create).catch(
      explainRefusal(`write a comment on pull request ${number}`, permission),
    );
    print(`Created comment ${id} on pull request ${number}.`);
  }
});

/** Reads a file without following symlinks: a fork's artifact could link to a file with secrets. */
async function readText(file: string): Promise<string> {
  try {
    if ((await lstat(file)).isFile()) return await readFile(file, "utf8");
  } catch (error) {
    throw new UserError(`${file} cannot be read: ${(error as Error).message}`);
  }
  throw new UserError(`${file} is not a regular file.`);
}
