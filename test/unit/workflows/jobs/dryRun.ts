/** Runs a workflow whose steps do nothing, to see which jobs run and what they receive. */
import {
  type ReadyStep,
  runWorkflow,
  type RunningJob,
  type Setup,
  type StepResult,
  type Trigger,
} from "../../../workflows/runner.ts";

export const repository = "acme/cluster";
export const secrets = { PULUMI_CONFIG_PASSPHRASE: "hush", ENGINE_SSH_KEY: "hush" };
export const stacks = ["dev", "staging", "prod"];
export const ofStacks = Object.fromEntries(
  ["", "preview-", "drift-"].flatMap((kind) =>
    stacks.map((stack) => [`${kind}${stack}`, { secrets }]),
  ),
);

interface Given {
  readonly environments?: Setup["environments"];
  /** Those of the repository. */
  readonly secrets?: Setup["secrets"];
  readonly variables?: Readonly<Record<string, string>>;
  /** A step's outcome, keyed by a part of its JSON, such as its command. The first match wins. Default: success. */
  readonly steps?: Readonly<Record<string, StepResult>>;
}

export const failed = { isDone: false };
export const outOfTime = { isDone: false, isCancelled: true };

export const shared = { PULUMI_BACKEND_URL: "s3://state" };

export async function run(
  file: string,
  trigger: Trigger,
  { variables = shared, steps = {}, environments = ofStacks, secrets = {} }: Given = {},
) {
  const done: { readonly job: RunningJob; readonly step: ReadyStep }[] = [];
  const host = (step: ReadyStep, job: RunningJob) => {
    done.push({ job, step });
    const text = JSON.stringify(step);
    const known = Object.entries(steps).find(([part]) => text.includes(part));
    return Promise.resolve(known?.[1] ?? { isDone: true });
  };
  const setup = { repository, token: "token", variables, secrets, environments };
  const results = await runWorkflow({ folder: ".", id: 7, trigger, setup, host }, file);
  /** The jobs that ran, with the result of each one that did not succeed. */
  const jobs = Object.entries(results)
    .filter(([, { result }]) => result !== "skipped")
    .map(([name, { result }]) => (result === "success" ? name : `${name}: ${result}`));
  return { jobs, done };
}

export const concerned = (...list: string[]): NonNullable<Given["steps"]> => ({
  concernedStacks: {
    isDone: true,
    outputs: {
      stacks: JSON.stringify(list),
      others: JSON.stringify(list.filter((stack) => !["dev", "prod"].includes(stack))),
      waiting: "[]",
    },
  },
});

export function pullRequest(isFork: boolean): Trigger {
  const head = { sha: "b".repeat(40), repo: { full_name: isFork ? "eve/cluster" : repository } };
  const event = { pull_request: { number: 5, head, base: { sha: "a".repeat(40) } } };
  return { name: "pull_request", sha: "c".repeat(40), ref: "refs/pull/5/merge", event, isFork };
}

export const dependabot = "dependabot[bot]";

export const nightly: Trigger = { name: "schedule", sha: "", ref: "refs/heads/main", event: {} };
