/** Prints the stacks that a change affects, as a JSON array for a workflow's matrix. */
import { allowedStackNames, isStackName } from "../lib/naming/names.ts";
import { scriptLine } from "../lib/output/advice.ts";
import { onOneLine, print, printNote } from "../lib/output/printable.ts";
import { projectLocations } from "../lib/pulumi/projectFiles.ts";
import {
  affectedStacks,
  changedFiles,
  deployedStacks,
  stackOf,
} from "../lib/review/affectedStacks.ts";
import { UserError } from "../lib/system/errors.ts";
import { type CommandError, run } from "../lib/system/run.ts";
import { program, text } from "./support/program.ts";

const commandLine = {
  usage:
    "node github/concernedStacks.ts --base REF [--head REF] [--except A,B], or --all [--head REF]",
  options: { base: text, head: text, all: { type: "boolean" }, except: text },
} as const;

await program(commandLine, async ({ values }) => {
  const { base, head = "HEAD", all = false, except = "" } = values;
  if (all === (base !== undefined)) {
    throw new UserError(`Give one of --base and --all. Usage: ${commandLine.usage}`);
  }
  const to = await resolveCommit("--head", head);
  const folder = `${projectLocations().stackFolder}/`;
  const files = (await run("git", ["ls-tree", "-z", "--name-only", to, folder])).split("\0");
  const changed = base === undefined ? [] : await changedSince(base, to);
  reportInvalidNames(files, changed);
  const { stacks, removed } = affectedStacks(files, changed);
  for (const stack of removed) {
    printNote(
      `Pulumi.${stack}.yaml is removed, so stack ${stack} is neither reviewed nor deployed any more. If it is up, ` +
        `\`${scriptLine("stop", `--stack ${stack}`)}\` takes it down; run it before the file is gone.`,
    );
  }
  const listed = all ? deployedStacks(files) : stacks;
  print(JSON.stringify(listed.filter((stack) => !except.split(",").includes(stack))));
});

/** GitHub shows these lines in the pull request's checks. Only a change to such a file fails, so that others are still deployed. */
function reportInvalidNames(files: readonly string[], changed: readonly string[]): void {
  for (const file of files) {
    const stack = stackOf(file);
    if (stack === undefined || isStackName(stack)) continue;
    const message =
      `${file} is neither reviewed nor deployed. ` +
      `The stack's name must consist of ${allowedStackNames}, but is "${stack}".`;
    if (changed.includes(file)) process.exitCode = 1;
    printNote(`::${changed.includes(file) ? "error" : "warning"}::${onOneLine(message)}`);
  }
}

async function changedSince(base: string, to: string): Promise<string[]> {
  const from = await resolveCommit("--base", base);
  return await changedFiles(from, to).catch((error: unknown) => {
    const stderr = (error as CommandError).stderr.trim();
    throw new UserError(
      `git cannot compare ${from} with ${to}: ${stderr}; fetch the whole history (actions/checkout with fetch-depth: 0).`,
    );
  });
}

async function resolveCommit(option: string, ref: string): Promise<string> {
  const args = ["rev-parse", "--verify", "--quiet", "--end-of-options", `${ref}^{commit}`];
  const commit = await run("git", args).catch(() => {
    throw new UserError(
      `${option} is "${ref}", which is no commit here; fetch it (actions/checkout with fetch-depth: 0).`,
    );
  });
  return commit.trim();
}
