/** The rules for GitHub Actions workflows. Each is a function that returns its violations. */
import { isDeepStrictEqual } from "node:util";
import { parse } from "yaml";
import type { Job, Rights, Step, Workflow } from "./workflow.ts";

/** The maximum permissions of every workflow; jobs that need more are in {@link jobRights}. */
const commonRights: Rights = { contents: "read" };

const apply: Rights = { contents: "read", actions: "read" };
const comment: Rights = { contents: "read", "pull-requests": "write" };

/** The jobs that need other permissions, by file. */
const jobRights: Readonly<Record<string, Readonly<Record<string, Rights>>>> = {
  "preview.yml": { comment },
  "review-stacks.yml": { up: comment, down: comment },
  "review-stack-down.yml": { down: comment },
  "preview-comment.yml": {
    comment: { contents: "read", actions: "read", "pull-requests": "write" },
  },
  "deploy.yml": {
    reviewed: { contents: "read", actions: "read", "pull-requests": "read" },
    dev: apply,
    others: apply,
    prod: apply,
    "by-hand": apply,
  },
  "deploy-stack.yml": { apply },
  "drift.yml": { drift: { contents: "read", issues: "write" } },
  "release.yml": { release: { contents: "write" } },
  "prune.yml": { ended: { contents: "read", "pull-requests": "read" }, down: comment },
};

/** Triggers that outsiders cannot use to start a run with secrets and a write token. */
const allowedTriggers = [
  ...["pull_request", "push", "schedule"],
  ...["workflow_call", "workflow_dispatch", "workflow_run"],
];

/**
 * The conditions that keep changes without secrets from a job of a workflow for pull requests: those of forks and
 * Dependabot's.
 *
 * Source: https://docs.github.com/en/code-security/dependabot/working-with-dependabot/troubleshooting-dependabot-on-github-actions
 */
const withSecrets = [
  "github.event.pull_request.head.repo.full_name == github.repository",
  "github.actor != 'dependabot[bot]'",
];

/** The number of the pull request names its stack. */
const stackNames = [
  ...["${{ inputs.stack }}", "${{ inputs.pull-request }}"],
  "${{ github.event.pull_request.number }}",
];

const usersRunner = "${{ vars.ENGINE_RUNNER || 'ubuntu-24.04' }}";

/** The commands that use Pulumi, other than `serf-cluster`, which chooses the version itself. */
const pulumiCommands = /\bnpm (test|run test:)|\.ci\/run\b/;

/** A workflow's file. */
interface Given {
  readonly file: string;
  readonly text: string;
  readonly workflow: Workflow;
  readonly triggers: readonly string[];
  readonly jobs: readonly (readonly [name: string, job: Job])[];
  readonly steps: readonly Step[];
}

export type RuleName = keyof typeof rules;

export const rules = {
  "actions are pinned by commit, with the version beside it": ({ text }) =>
    [...text.matchAll(/^ *(?:- )?uses: *(.*)$/gm)]
      .map(([, uses = ""]) => uses)
      .filter((uses) => !/^[\w.-]+\/[\w./-]+@[0-9a-f]{40} # v\d+\.\d+\.\d+$/.test(uses))
      .filter(
        (uses) => !/^\.\/\.github\/(workflows\/[\w-]+\.yml|actions\/serf-cluster)$/.test(uses),
      ),

  "a workflow may read the repository, and a job what the table says": (given) => [
    ...(isDeepStrictEqual(given.workflow.permissions, commonRights) ? [] : ["the workflow"]),
    ...given.jobs.flatMap(([name, job]) =>
      isDeepStrictEqual(rightsBesidesLogin(job), jobRights[given.file]?.[name] ?? commonRights)
        ? []
        : [name],
    ),
  ],

  "no trigger hands a fork's change secrets": ({ triggers }) =>
    triggers.filter((name) => !allowedTriggers.includes(name)),

  "values reach commands through variables": ({ steps }) =>
    steps.flatMap(({ run }) => (run?.includes("${{") ? [run] : [])),

  "a checkout keeps no token": ({ steps }) =>
    steps.flatMap(({ uses, with: inputs }) =>
      uses?.startsWith("actions/checkout@") && inputs?.["persist-credentials"] !== false
        ? [uses]
        : [],
    ),

  "packages are installed without running their scripts": ({ steps }) =>
    steps.flatMap(({ run = "" }) =>
      run
        .split("\n")
        .filter((line) => /\bnpm (ci|i|install)\b/.test(line) && !/ --ignore-scripts\b/.test(line)),
    ),

  "a job that may write to the repository runs no packages": ({ jobs }) =>
    jobs.flatMap(([name, { permissions, steps = [] }]) =>
      permissions?.["contents"] === "write" &&
      steps.some(({ run = "", uses }) => /\b(npm|npx|node)\b/.test(run) || uses?.startsWith("./"))
        ? [name]
        : [],
    ),

  "an artifact is unpacked beside the checkout, whose programs get keys": ({ steps }) =>
    steps.flatMap(({ uses, with: inputs }) =>
      uses?.startsWith("actions/download-artifact@") &&
      !String(inputs?.["path"]).startsWith("${{ runner.temp }}/")
        ? [uses]
        : [],
    ),

  "a job ends by itself": ({ jobs }) =>
    jobs.flatMap(([name, job]) =>
      job.uses === undefined && job["timeout-minutes"] === undefined ? [name] : [],
    ),

  "a job that changes a stack is alone with it, and is not cancelled": ({ jobs }) =>
    jobs.flatMap(([name, { environment, steps = [], concurrency }]) => {
      const changes = steps.some(({ run }) =>
        /\bserf-cluster (start|stop|review)\b/.test(run ?? ""),
      );
      if (!changes || environment === undefined) return [];
      const isAlone = stackNames.some((stack) => concurrency?.group.includes(stack));
      return isAlone && concurrency?.["cancel-in-progress"] === false ? [] : [name];
    }),

  "a job that may release a lock names its own concurrency group": ({ jobs }) =>
    jobs.flatMap(([name, { env, concurrency }]) =>
      [undefined, concurrency?.group].includes(env?.["SERF_CONCURRENCY_GROUP"] as string)
        ? []
        : [name],
    ),

  "an upload replaces that of an earlier attempt": ({ steps }) =>
    steps.flatMap(({ uses, with: inputs }) =>
      uses?.startsWith("actions/upload-artifact@") && inputs?.["overwrite"] !== true ? [uses] : [],
    ),

  "only a job that brings a stack up is recorded as a deployment": ({ jobs }) =>
    jobs.flatMap(([name, { environment, steps = [] }]) => {
      const isRecorded = typeof environment === "string" || environment?.deployment;
      const deploys = steps.some(({ run = "" }) => /\bserf-cluster (start|review)\b/.test(run));
      return isRecorded && !deploys ? [name] : [];
    }),

  "a roll-out waits for its turn, and is not dropped for a later one": ({ jobs }) =>
    jobs.flatMap(([name, { steps = [], concurrency }]) => {
      const appliesPlan = steps.some(({ run }) =>
        /\bserf-cluster start\b.* --plan\b/.test(run ?? ""),
      );
      return appliesPlan && concurrency?.queue !== "max" ? [name] : [];
    }),

  // https://docs.github.com/en/actions/how-tos/write-workflows/choose-when-workflows-run/control-workflow-concurrency
  "a queue is one that GitHub accepts": ({ workflow, jobs }) =>
    [workflow.concurrency, ...jobs.map(([, job]) => job.concurrency)].flatMap((concurrency) => {
      const { group, queue = "single", "cancel-in-progress": cancels = false } = concurrency ?? {};
      return queue === "single" || (queue === "max" && !cancels) ? [] : [group!];
    }),

  "commands use the pinned Pulumi, whatever the runner has": ({ workflow, steps }) =>
    workflow.env?.["SERF_PULUMI"] === "pinned"
      ? steps.flatMap(({ run = "" }) =>
          pulumiCommands.test(run) &&
          /\bsudo\b/.test(run) &&
          !/--preserve-env=\S*\bSERF_PULUMI\b/.test(run)
            ? [run]
            : [],
        )
      : steps.flatMap(({ run = "" }) => (pulumiCommands.test(run) ? [run] : [])),

  "a job that does not ask for success() says which results it accepts of each job before it": ({
    jobs,
  }) =>
    jobs.flatMap(([name, { if: condition = "", needs = [] }]) => {
      if (!/\b(always|cancelled|failure)\(\)/.test(condition)) return [];
      const accepts = (need: string) =>
        condition.includes(`needs.${need}.result == '`) ||
        condition.includes(`]'), needs.${need}.result)`);
      return [needs].flat().every(accepts) ? [] : [name];
    }),

  "a job of a pull request has secrets and rights only on own branches": (given) =>
    !given.triggers.includes("pull_request")
      ? []
      : given.jobs.flatMap(([name, job]) => {
          const writes = Object.values(job.permissions ?? {}).includes("write");
          const isTrusted = writes || job.environment !== undefined || namesSecrets(job);
          const conditions = conditionsOf(job.if ?? "");
          const isOwn = withSecrets.every((condition) => conditions.includes(condition));
          return isTrusted && !isOwn ? [name] : [];
        }),

  // A job with an environment is kept from forks by the rule above.
  "the jobs with an environment run on the user's runner, and no others": ({ jobs }) =>
    jobs.flatMap(([name, { environment, uses, "runs-on": runner }]) => {
      const expected = environment === undefined ? "ubuntu-24.04" : usersRunner;
      return uses === undefined && runner !== expected ? [name] : [];
    }),

  "what a fork's run has left is published by the default branch's programs": (given) =>
    !given.triggers.includes("workflow_run")
      ? []
      : [
          ...given.jobs.filter(([, job]) => namesSecrets(job)).map(([name]) => name),
          ...given.steps.flatMap(({ uses, with: inputs, run }) => {
            const isCheckout = uses?.startsWith("actions/checkout@") ?? false;
            const isDefault = inputs?.["ref"] === "${{ github.event.repository.default_branch }}";
            if (isCheckout && !isDefault) return [uses!];
            return run === undefined || run.startsWith("number=") ? [] : [run];
          }),
        ],
} satisfies Readonly<Record<string, (given: Given) => readonly string[]>>;

/** The rule violations in a workflow file, each with the rule's name. */
export function errorsIn(file: string, text: string): string[] {
  const workflow = parse(text) as Workflow;
  const { on } = workflow;
  const triggers = typeof on === "string" ? [on] : Array.isArray(on) ? on : Object.keys(on);
  const jobs = Object.entries(workflow.jobs);
  const steps = jobs.flatMap(([, job]) => job.steps ?? []);
  const given = { file, text, workflow, triggers: triggers as string[], jobs, steps };
  return Object.entries(rules).flatMap(([name, rule]) =>
    rule(given).map((error) => `${name}: ${error}`),
  );
}

/** A job with an environment may log in to a cloud, and so the job that calls its workflow must allow that too. */
function rightsBesidesLogin({ permissions = commonRights, environment, uses }: Job): Rights {
  if ((environment ?? uses) === undefined) return permissions;
  return Object.fromEntries(Object.entries(permissions).filter(([name]) => name !== "id-token"));
}

/** The conditions that must all be met, without those that only one of several must. */
function conditionsOf(text: string): string[] {
  const flat = text.replaceAll(/\((?:[^()]|\([^()]*\))*\)/g, "()");
  return flat.includes("||") ? [] : flat.split("&&").map((part) => part.trim());
}

/** `github.token` does not count as a secret here: it has the job's permissions. */
function namesSecrets(job: Job): boolean {
  return job.secrets !== undefined || /\bsecrets\b/.test(JSON.stringify(job));
}
