/** Tells a pull request's review that the stack has not yet received everything that is merged. */
import { stackFileOf } from "../../lib/pulumi/projectFiles.ts";
import { affectedStacks, changedFiles } from "../../lib/review/affectedStacks.ts";
import { proposedChange } from "../../lib/review/preview.ts";
import { readHistory } from "../backend/runPulumi.ts";
import type { Stack } from "../stack/state.ts";

/** The caution for a stack that is behind the pull request's base. Empty if it is not, or if that is unknown. */
export async function behindBaseCautions(target: Stack): Promise<string[]> {
  if (proposedChange(process.env) === undefined || !target.exists) return [];
  const deployed = await deployedCommit(target);
  if (deployed === undefined || !(await isBehindBase(target.stack, deployed))) return [];
  return [
    `The stack is behind the base branch: its last successful deployment was of commit ${deployed.slice(0, 7)}. So ` +
      "this review also shows changes that are already merged. If they are deployed before this pull request is merged, " +
      "the review has to be repeated: choose Re-run all jobs.",
  ];
}

/** Pulumi records the commit of every update, also of a plain `pulumi up`. */
async function deployedCommit({ stack, env }: Stack): Promise<string | undefined> {
  // A backend's read-only role may lack the history, which must not fail the review.
  const updates = await readHistory(stack, env).catch(() => []);
  const last = updates.find(({ kind, result }) => kind === "update" && result === "succeeded");
  const commit = last?.environment?.["git.head"] ?? "";
  return /^[0-9a-f]{40,}$/.test(commit) ? commit : undefined;
}

/** False also if the checkout lacks the commit: it is shallow, or the stack was deployed from another branch. */
export async function isBehindBase(stack: string, deployed: string): Promise<boolean> {
  // GitHub checks out the commit that merges the pull request, whose first parent is the base.
  const changed = await changedFiles(deployed, "HEAD^1").catch(() => []);
  return affectedStacks([stackFileOf(stack)], changed).stacks.includes(stack);
}
