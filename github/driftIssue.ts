/** Maintains one drift issue per stack: opens, updates, closes and reopens it. */
import { allowedStackNames, isStackName } from "../lib/naming/names.ts";
import { UserError } from "../lib/system/errors.ts";
import { print } from "../lib/output/printable.ts";
import { connect, createOnce, once, explainRefusal } from "./support/api.ts";
import { driftBody, isSameDrift, label, markerOf, parseDrift } from "./support/drift.ts";
import { checked, needed, program, readOptionFile, text } from "./support/program.ts";

const commandLine = {
  usage: "node github/driftIssue.ts --stack NAME --file FILE [--run-url URL]",
  options: { stack: needed, file: needed, "run-url": text },
} as const;

const permission = "issues: write";

await program(commandLine, async ({ values: { stack, file, "run-url": link } }) => {
  if (!isStackName(stack)) {
    throw new UserError(`--stack must consist of ${allowedStackNames}, but is "${stack}".`);
  }
  const runUrl = checked("run-url", link);
  const rows = parseDrift(await readOptionFile("--file", file), file);
  const hasDrift = rows.length > 0;
  const body = driftBody(stack, rows, runUrl);
  const { octokit, place, name, own } = connect(process.env);

  const issues = "/repos/{owner}/{repo}/issues";

  /** The newest open issue that this script created for the stack, else the newest closed one. */
  const find = async () => {
    // The newest come first.
    const items = await octokit
      .paginate(`GET ${issues}`, { ...place, labels: label, state: "all", per_page: 100 })
      .catch(explainRefusal(`list the issues of ${name}`, permission));
    // Pull requests are in the list as well.
    const realIssues = items.filter((item) => item.pull_request === undefined);
    const ownIssues = await own(markerOf(stack), realIssues);
    return ownIssues.find(({ state }) => state === "open") ?? ownIssues[0];
  };
  const create = async () => {
    const title = `Drift in stack ${stack}`;
    const parameters = { ...place, title, body, labels: [label], ...once };
    const { data } = await octokit.request(`POST ${issues}`, parameters);
    // GitHub silently drops labels that the token may not set.
    if (data.labels.length > 0) return data;
    throw new UserError(
      `Issue ${data.number} is open without the label ${label}, by which it is found; give the job the permission ` +
        `\`${permission}\`.`,
    );
  };
  const existing = await find();
  if (existing === undefined && !hasDrift) {
    print(`Stack ${stack} has not drifted, and has no issue.`);
    return;
  }
  if (existing === undefined) {
    const { number } = await createOnce(find, create).catch(
      explainRefusal(`open an issue in ${name}`, permission),
    );
    print(`Stack ${stack} has drifted: opened issue ${number}.`);
    return;
  }

  const issue = { ...place, issue_number: existing.number };
  const edit = (changes: { readonly state?: "open" | "closed"; readonly body?: string }) =>
    octokit
      .request(`PATCH ${issues}/{issue_number}`, { ...issue, ...changes })
      .catch(explainRefusal(`edit issue ${existing.number}`, permission));
  const addComment = (what: string) => {
    const run = runUrl === undefined ? "" : ` [This run](${runUrl}) found that.`;
    const comment = { ...issue, body: `Stack \`${stack}\` ${what}.${run}` };
    return octokit
      .request(`POST ${issues}/{issue_number}/comments`, comment)
      .catch(explainRefusal(`write a comment on issue ${existing.number}`, permission));
  };
  const isOpen = existing.state === "open";
  if (!hasDrift && !isOpen) {
    print(`Stack ${stack} has not drifted, and issue ${existing.number} is closed.`);
  } else if (!hasDrift) {
    await addComment("is as declared again");
    await edit({ state: "closed" });
    print(`Stack ${stack} has not drifted: closed issue ${existing.number}.`);
  } else if (!isOpen) {
    await edit({ state: "open", body });
    await addComment("has drifted again");
    print(`Stack ${stack} has drifted again: reopened issue ${existing.number}.`);
  } else if (isSameDrift(existing.body ?? "", body)) {
    print(`Stack ${stack} has drifted as issue ${existing.number} says.`);
  } else {
    await edit({ body });
    print(`Stack ${stack} has drifted further: updated issue ${existing.number}.`);
  }
});
