/** Runs this project's workflows in clones of a repository with it, and other commands there. */
import { existsSync, readFileSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { afterAll, expect } from "vitest";
import type { GitHub } from "../../../unit/github/support/repository.ts";
import { startGitHub } from "../../../unit/github/support/server.ts";
import { execute, Machine } from "../../../workflows/machine.ts";
import {
  type RunResult,
  runWorkflow,
  type Setup,
  type Trigger,
} from "../../../workflows/runner.ts";
import { remainsOf } from "../../support/inspect.ts";
import { configText } from "../../support/project.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { Origin, type Proposal } from "./origin.ts";
import { startSshHost } from "./sshHost.ts";

export const host = await startSshHost();

export const stack = "e2e-workflows";
/** The stack of the repository that `init` writes. No workflow names it. */
export const siteStack = "e2e-qa";
export const config = {
  joiners: 1,
  subnet: "172.23.40.0/24",
  gossipPort: 23140,
  rpcPort: 23150,
  // A job's clone and its processes are gone when the job finishes.
  hostAgent: false,
  convergenceTimeout: 120,
  maxUnavailable: 1,
  dockerHost: host.address,
};
export const configFile = `Pulumi.${stack}.yaml`;
export const withJoiners = (joiners: number) => ({
  [configFile]: configText({ ...config, joiners }),
});

export const origin = new Origin(stack);
export const backend = temporaryFolder();
export const passphrase = "correct horse battery staple";
export let github: GitHub;

export const machine = new Machine({
  origin: origin.folder,
  variables: () => ({ GITHUB_API_URL: github.url, GITHUB_REPOSITORY: github.name }),
});

/** The number of the last run. */
export let runs = 40;

/** Restarts the mock GitHub API, with a pull request if its number is given. */
export async function startApi(number?: number, sha = "", repository?: string): Promise<void> {
  github = await startGitHub();
  const head = { sha, repo: { full_name: repository ?? github.name } };
  if (number !== undefined) github.pullRequests.set(number, { head });
}

/** The secrets and variables of a repository. */
export type Settings = Pick<Setup, "variables" | "secrets" | "environments">;

/** Three environments for each stack, of which those for previews reach no engine. */
export function withEnvironments(key = host.key): Settings {
  const secrets = { PULUMI_CONFIG_PASSPHRASE: passphrase };
  const withEngine = {
    secrets: { ...secrets, ENGINE_SSH_KEY: key },
    variables: { ENGINE_KNOWN_HOSTS: host.knownHosts },
  };
  return {
    variables: { PULUMI_BACKEND_URL: `file://${backend}` },
    environments: {
      [`preview-${stack}`]: { secrets },
      [stack]: withEngine,
      [`drift-${stack}`]: withEngine,
      [`preview-${siteStack}`]: { secrets },
      [siteStack]: withEngine,
      [`drift-${siteStack}`]: withEngine,
      "review-stacks": {
        secrets: { ...withEngine.secrets, REVIEW_SECRETS: '{"word":"for-reviews"}' },
        variables: {
          ...withEngine.variables,
          DOCKER_HOST: config.dockerHost,
          REVIEW_FROM: siteStack,
        },
      },
    },
  };
}

/** Runs a workflow of the repository's main branch, or of the change where that is what GitHub does. */
export async function runFile(
  file: string,
  trigger: Trigger,
  settings = withEnvironments(),
  host = machine.host,
): Promise<RunResult> {
  runs += 1;
  const setup = {
    repository: github.name,
    token: github.token,
    defaultBranch: origin.branch,
    ...settings,
  };
  const folder = await origin.clone(trigger.sha, join(machine.folder, "clones"));
  return await runWorkflow({ folder, id: runs, trigger, setup, host }, file);
}

export function outcome(results: RunResult): Record<string, string> {
  return Object.fromEntries(
    Object.entries(results).flatMap(([name, { result }]) =>
      result === "skipped" ? [] : [[name, result]],
    ),
  );
}

export function expectDone(results: RunResult, ...jobs: string[]) {
  const logs = Object.values(results).map(({ log }) => log);
  expect(outcome(results), logs.join("\n")).toEqual(
    Object.fromEntries(jobs.map((job) => [job, "success"])),
  );
}

export const pullRequest = (
  number: number,
  { base, head, merge }: Proposal,
  isFork = false,
): Trigger => ({
  name: "pull_request",
  sha: merge,
  ref: `refs/pull/${number}/merge`,
  isFork,
  event: {
    pull_request: {
      number,
      base: { sha: base },
      head: { sha: head, repo: { full_name: isFork ? "eve/serf" : github.name } },
    },
  },
});

/** Runs a command of the project as somebody with the backend and an engine. */
export async function operate(...args: string[]): Promise<string> {
  const main = await origin.git("rev-parse", origin.branch);
  const folder = await origin.clone(main, join(machine.folder, "clones"));
  const packages = join(folder, "node_modules");
  if (!existsSync(packages)) symlinkSync(resolve("node_modules"), packages);
  return await operateIn(folder, "npm", "run", ...args);
}

export async function operateIn(folder: string, file: string, ...args: string[]): Promise<string> {
  const { code, output } = await execute(file, args, folder, {
    ...machine.user("operator"),
    PATH: `${host.clientFolder}:${process.env["PATH"]!}`,
    PULUMI_BACKEND_URL: `file://${backend}`,
    PULUMI_CONFIG_PASSPHRASE: passphrase,
  });
  if (code !== 0) throw new Error(output);
  return output;
}

/** The secrets of a stack without apps. Its state also encrypts long inputs, but only to keep them out of diffs. */
export function secretsIn(exported: string): string[] {
  const found = exported.matchAll(/(?:gossipKey|rpcToken)[\\":]+([\w+/=-]{16,})/g);
  return [...new Set([...found].map(([, secret]) => secret!))];
}

afterAll(() => {
  machine.remove();
});

/** Previews a change that gets no secrets, and returns its review. */
export async function previewOnRunner(trigger: Trigger): Promise<string> {
  const results = await runFile("preview.yml", trigger);
  try {
    expectDone(results, "stacks", "fork", `build (${stack})`);
    expect(github.writes).toEqual([]);
    return readFileSync(machine.artifact(runs, `review-${stack}`, `review-${stack}.md`), "utf8");
  } finally {
    // The runner shuts down, and its engine with it.
    const workspace = machine.workspace({ runId: runs, name: "fork" });
    const args = ["run", "stop", "--", "--yes", "--stack", stack];
    await execute("npm", args, workspace, machine.user("operator"));
    expect(await remainsOf(stack)).toEqual([]);
  }
}

export const push = (before: string, sha: string): Trigger => ({
  name: "push",
  sha,
  ref: `refs/heads/${origin.branch}`,
  event: { before },
});

/** _Run workflow_, on the newest commit of the default branch. */
export async function byHand(inputs: Readonly<Record<string, string>>): Promise<Trigger> {
  const sha = await origin.git("rev-parse", origin.branch);
  return { name: "workflow_dispatch", sha, ref: `refs/heads/${origin.branch}`, event: {}, inputs };
}

/** What GitHub's API says after the merge. */
export async function startMerged(change: Proposal, reviewedRun: number): Promise<void> {
  await startApi();
  const head = { sha: change.head, ref: "change", repo: { full_name: github.name } };
  const merged = { merged_at: "2026-11-26T12:00:00Z", merge_commit_sha: change.merge };
  github.pullRequests.set(5, { number: 5, head });
  github.pullRequestsOf.set(change.merge, [{ number: 5, head, ...merged }]);
  github.runs = [
    {
      id: reviewedRun,
      head_sha: change.head,
      created_at: "2026-11-26T11:00:00Z",
      head_repository: { full_name: github.name },
      head_branch: "change",
      pull_requests: [],
    },
  ];
}
