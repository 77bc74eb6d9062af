/** Rejects a plan that does not belong to the merged pull request. */
import { lstatSync, readFileSync } from "node:fs";
import { UserError } from "../lib/system/errors.ts";
import { isMap, parseJson } from "../lib/system/json.ts";
import type { ProposedChange } from "../lib/review/preview.ts";
import { checked, program, text } from "./support/program.ts";

const commandLine = {
  usage: "node github/reviewedPlan.ts [--pull-request N --commit SHA] FILE",
  options: { "pull-request": text, commit: text },
  allowPositionals: true,
} as const;

await program(commandLine, ({ values: { "pull-request": number, commit }, positionals: files }) => {
  const [file] = files;
  if (file === undefined || files.length > 1) {
    throw new UserError(`Name one file. Usage: ${commandLine.usage}`);
  }
  // A calling workflow that omits these inputs passes empty strings.
  const merged =
    number || commit
      ? {
          pullRequest: Number(checked("pull-request", number ?? "")),
          commit: checked("commit", commit ?? ""),
        }
      : undefined;
  const problem = planError(file, merged);
  if (problem === undefined) return;
  throw new UserError(
    `The plan ${file} ${problem}, so nothing was deployed; run \`deploy\` by hand.`,
  );
});

/**
 * Validates a plan from a run's artifact. Anyone who can push a branch controls its content.
 *
 * @param merged if undefined, the plan may belong to any change.
 */
function planError(file: string, merged: ProposedChange | undefined): string | undefined {
  // A symlink could point to the Docker engine's key.
  if (!lstatSync(file, { throwIfNoEntry: false })?.isFile()) return "is not a regular file";
  const plan = parseJson(readFileSync(file, "utf8"));
  const origin = isMap(plan) ? plan["serf"] : undefined;
  if (!isMap(origin)) return "is not a plan that `preview --save-plan` has saved";
  if (merged === undefined) return undefined;
  const { pullRequest, commit = "an unknown commit" } = (origin["change"] ??
    {}) as Partial<ProposedChange>;
  if (pullRequest === merged.pullRequest && commit === merged.commit) return undefined;
  const planSource =
    pullRequest === undefined ? "no pull request" : `pull request ${pullRequest} at ${commit}`;
  return `belongs to ${planSource}, and pull request ${merged.pullRequest} was merged at ${merged.commit}`;
}
