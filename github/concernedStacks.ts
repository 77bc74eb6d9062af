/** Prints the stacks that a change affects, as a JSON array for a workflow's matrix. */
import { UserError } from "../lib/system/errors.ts";
import { type CommandError, run } from "../lib/system/run.ts";
import { affectedStacks, deployedStacks } from "../lib/review/affectedStacks.ts";
import { program, text } from "./support/program.ts";
import { print, printNote } from "../lib/output/printable.ts";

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
  const isWanted = (stack: string) => !except.split(",").includes(stack);
  const to = await resolveCommit("--head", head);
  const files = await git("ls-tree", "-z", "--name-only", to);
  if (base === undefined) {
    print(JSON.stringify(deployedStacks(files).filter(isWanted)));
    return;
  }
  const from = await resolveCommit("--base", base);
  // Compare from the merge base, and list both names of a renamed file.
  const range = ["--no-renames", "--no-ext-diff", `${from}...${to}`];
  const changed = await git("diff", "-z", "--name-only", ...range).catch((error: unknown) => {
    const stderr = (error as CommandError).stderr.trim();
    throw new UserError(
      `git cannot compare ${from} with ${to}: ${stderr}; fetch the whole history (actions/checkout with fetch-depth: 0).`,
    );
  });
  const { stacks, removed } = affectedStacks(files, changed);
  for (const stack of removed) {
    printNote(
      `Pulumi.${stack}.yaml is removed, so stack ${stack} is neither reviewed nor deployed any more. If it is up, ` +
        `\`npm stop -- --stack ${stack}\` takes it down; run it before the file is gone.`,
    );
  }
  print(JSON.stringify(stacks.filter(isWanted)));
});

async function resolveCommit(option: string, ref: string): Promise<string> {
  const args = ["--verify", "--quiet", "--end-of-options", `${ref}^{commit}`];
  const [commit = ""] = await git("rev-parse", ...args).catch(() => {
    throw new UserError(
      `${option} is "${ref}", which is no commit here; fetch it (actions/checkout with fetch-depth: 0).`,
    );
  });
  return commit.trim();
}

async function git(...args: readonly string[]): Promise<string[]> {
  const output = await run("git", args, { timeout: 60_000 });
  return output.split("\0").filter((part) => part !== "");
}
