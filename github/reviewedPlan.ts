/** Refuses a plan that is not the one of a merged pull request. */
import { lstatSync, readFileSync } from "node:fs";
import { UserError } from "../lib/host/errors.ts";
import { isMap, parseJson } from "../lib/host/json.ts";
import type { ProposedChange } from "../lib/review/preview.ts";
import { checked, program, text } from "./support/program.ts";

const line = {
  usage: "node github/reviewedPlan.ts [--pull-request N --commit SHA] FILE",
  options: { "pull-request": text, commit: text },
  allowPositionals: true,
} as const;

await program(line, ({ values: { "pull-request": number, commit }, positionals: files }) => {
  const [file] = files;
  if (file === undefined || files.length > 1) {
    throw new UserError(`Name one file. Usage: ${line.usage}`);
  }
  // A workflow that calls another one without them passes empty ones.
  const merged =
    number || commit
      ? {
          pullRequest: Number(checked("pull-request", number ?? "")),
          commit: checked("commit", commit ?? ""),
        }
      : undefined;
  const fault = planError(file, merged);
  if (fault === undefined) return;
  throw new UserError(
    `The plan ${file} ${fault}, so nothing was deployed; run \`deploy\` by hand.`,
  );
});

/**
 * What is wrong with a file from the artifact of a run: whoever may push a branch can put anything into it.
 *
 * @param merged undefined: the plan may be of anything.
 */
function planError(file: string, merged: ProposedChange | undefined): string | undefined {
  // A link could lead to the key to the engine.
  if (!lstatSync(file, { throwIfNoEntry: false })?.isFile()) return "is not a regular file";
  const plan = parseJson(readFileSync(file, "utf8"));
  const origin = isMap(plan) ? plan["serf"] : undefined;
  if (!isMap(origin)) return "is not a plan that `npm run preview` has saved";
  if (merged === undefined) return undefined;
  const { pullRequest, commit = "an unknown commit" } = (origin["change"] ??
    {}) as Partial<ProposedChange>;
  if (pullRequest === merged.pullRequest && commit === merged.commit) return undefined;
  const found =
    pullRequest === undefined ? "no pull request" : `pull request ${pullRequest} at ${commit}`;
  return `belongs to ${found}, and pull request ${merged.pullRequest} was merged at ${merged.commit}`;
}
