/** Prints the pull requests whose review stacks are no longer needed, as a JSON array for a workflow's matrix. */
import { print } from "../lib/output/printable.ts";
import { UserError } from "../lib/system/errors.ts";
import { isMap, parseJson } from "../lib/system/json.ts";
import { connect, explainRefusal } from "./support/api.ts";
import { needed, program, readOptionFile } from "./support/program.ts";

const commandLine = {
  usage: "node github/endedReviews.ts --stacks FILE --label NAME",
  options: { stacks: needed, label: needed },
} as const;

await program(commandLine, async ({ values: { stacks: file, label } }) => {
  const rows = parseJson(await readOptionFile("--stacks", file));
  if (!Array.isArray(rows) || !rows.every(isMap)) {
    throw new UserError(`${file} is not what \`stacks --json\` prints.`);
  }
  // A stack like `pr-12` without a `ttl` is a user's own.
  const withStacks = rows
    .filter(({ ttl, state }) => ttl && state === "here")
    .flatMap(({ name }) => /^pr-([1-9]\d*)$/.exec(String(name))?.[1] ?? [])
    .map(Number);
  const { octokit, place, name } = connect(process.env);
  const openPullRequests = await octokit
    .paginate("GET /repos/{owner}/{repo}/pulls", { ...place, state: "open", per_page: 100 })
    .catch(explainRefusal(`list the pull requests of ${name}`, "pull-requests: read"));
  const labelled = openPullRequests
    .filter(({ labels }) => labels.some((candidate) => candidate.name === label))
    .map(({ number }) => number);
  print(JSON.stringify(withStacks.filter((number) => !labelled.includes(number))));
});
