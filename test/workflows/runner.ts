/** Runs a workflow of this repository, job by job, on a host that does what its steps say. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { type Contexts, isMet, resolve, resolveAll, type Status } from "./expressions.ts";
import { environmentOf, type Job, type Rights, type Step, type Workflow } from "./workflow.ts";

/** What starts a workflow. */
export interface Trigger {
  /** For example `push`. */
  readonly name: string;
  readonly sha: string;
  readonly ref: string;
  /** The payload. */
  readonly event: Readonly<Record<string, unknown>>;
  /** Whether it comes from a fork, which gets no secrets, variables or write permissions. */
  readonly isFork?: boolean;
  /** Who triggered it. Dependabot gets no secrets either. Default: a user with push access. */
  readonly actor?: string;
  readonly inputs?: Readonly<Record<string, unknown>>;
}

/** What is set up in the repository. */
export interface Setup {
  readonly repository: string;
  /** Default: `main`. */
  readonly defaultBranch?: string;
  /** The token of each job. */
  readonly token: string;
  readonly variables: Readonly<Record<string, string>>;
  /** The repository's own secrets. Default: none. */
  readonly secrets?: Contexts;
  /** The secrets and variables of the environments. */
  readonly environments: Readonly<
    Record<string, { readonly secrets: Contexts; readonly variables?: Contexts }>
  >;
}

/** The folder for what a job keeps beside its checkout; a host may have it somewhere else. */
export const runnerTemp = "/runner/temp";

/** A step with its values. */
export interface ReadyStep extends Omit<Step, "with" | "env"> {
  readonly with: Readonly<Record<string, string>>;
  readonly env: Readonly<Record<string, string>>;
}

/** The job that a step belongs to. */
export interface RunningJob {
  /** For example `deployed (dev)` or `dev / apply`. */
  readonly name: string;
  readonly runId: number;
  readonly rights: Rights;
  /** Whether it runs on a runner of the user, and not on a new machine of GitHub. */
  readonly isSelfHosted: boolean;
  readonly trigger: Trigger;
}

export interface StepResult {
  readonly isDone: boolean;
  /** Whether the job timed out, or was cancelled, during this step. Default: no. */
  readonly isCancelled?: boolean;
  readonly outputs?: Readonly<Record<string, string>>;
  /** What it has printed. */
  readonly log?: string;
}

export type Host = (step: ReadyStep, job: RunningJob) => Promise<StepResult>;

interface JobResult {
  readonly result: "success" | "failure" | "cancelled" | "skipped";
  readonly outputs: Readonly<Record<string, string>>;
  readonly log: string;
}

export type RunResult = Readonly<Record<string, JobResult>>;

/** A run of a workflow. */
export interface Run {
  /** The folder of the clone whose workflows are run. */
  readonly folder: string;
  readonly id: number;
  readonly trigger: Trigger;
  readonly setup: Setup;
  readonly host: Host;
}

/** @returns the jobs' results by name; a job's matrix and a called workflow's jobs have their own. */
export async function runWorkflow(run: Run, file: string, caller = ""): Promise<RunResult> {
  const path = join(run.folder, ".github", "workflows", file);
  const workflow = parse(readFileSync(path, "utf8")) as Workflow;
  const ended: Record<string, JobResult> = {};
  const all: Record<string, JobResult> = {};
  for (const [name, job] of Object.entries(workflow.jobs)) {
    const parts = await runJob(run, { name: `${caller}${name}`, job, workflow, ended });
    Object.assign(all, parts);
    ended[name] = joined(Object.values(parts));
  }
  return all;
}

interface Place {
  readonly name: string;
  readonly job: Job;
  readonly workflow: Workflow;
  /** The results of the jobs before it. */
  readonly ended: Readonly<Record<string, JobResult>>;
}

const skipped: JobResult = { result: "skipped", outputs: {}, log: "" };

async function runJob(run: Run, place: Place): Promise<RunResult> {
  const { name, job, workflow, ended } = place;
  const needs = [job.needs ?? []].flat();
  const contexts = {
    ...contextsOf(run),
    needs: Object.fromEntries(needs.map((need) => [need, ended[need]])),
  };
  const results = ancestors(workflow, needs).map((need) => ended[need]!.result);
  const status = {
    success: needs.every((need) => ended[need]!.result === "success"),
    failure: results.includes("failure"),
  };
  if (!isMet(job.if, contexts, status)) return { [name]: skipped };
  const [[key, list] = []] = Object.entries(job.strategy?.matrix ?? {});
  if (key === undefined) return await runPart(run, place, contexts);
  const parts: Record<string, JobResult> = {};
  for (const value of resolve(list, contexts) as (string | number)[]) {
    const within = { ...contexts, matrix: { [key]: value }, strategy: {} };
    Object.assign(parts, await runPart(run, { ...place, name: `${name} (${value})` }, within));
  }
  return parts;
}

/** Runs a job, or a part of one that has a matrix. */
async function runPart(run: Run, place: Place, contexts: Contexts): Promise<RunResult> {
  const { name, job } = place;
  if (job.uses === undefined) return { [name]: await runSteps(run, place, contexts) };
  const inputs = Object.fromEntries(
    Object.entries(job.with ?? {}).map(([key, value]) => [key, resolve(value, contexts)]),
  );
  const called = { ...run, trigger: { ...run.trigger, inputs } };
  return await runWorkflow(called, job.uses.replace(/^.*\//, ""), `${name} / `);
}

async function runSteps(
  run: Run,
  { name, job, workflow }: Place,
  outer: Contexts,
): Promise<JobResult> {
  const environment = String(resolve(environmentOf(job) ?? "", outer));
  const { secrets = {}, variables = {} } = run.setup.environments[environment] ?? {};
  if (environment !== "" && (run.trigger.isFork || run.trigger.actor === "dependabot[bot]"))
    throw new Error(`${name} counts on secrets that this change does not get`);
  const base = {
    ...outer,
    secrets: { ...run.setup.secrets, ...secrets },
    vars: { ...(outer["vars"] as object), ...variables },
  };
  const env = { ...resolveAll(workflow.env, base), ...resolveAll(job.env, base) };
  const steps: Record<string, unknown> = {};
  const rights = job.permissions ?? workflow.permissions ?? {};
  const isSelfHosted = !String(resolve(job["runs-on"], outer)).startsWith("ubuntu-");
  const place = { name, runId: run.id, rights, isSelfHosted, trigger: run.trigger };
  const log: string[] = [];
  let status: Status = { success: true, failure: false };
  for (const step of (job.steps ?? []).flatMap((step) => stepsOf(run, step))) {
    const contexts = { ...base, env, steps };
    if (!isMet(step.if, contexts, status)) continue;
    const own = resolveAll(step.env, contexts);
    const ready = { ...step, with: resolveAll(step.with, contexts), env: { ...env, ...own } };
    const { isDone, outputs = {}, ...ended } = await run.host(ready, place);
    log.push(ended.log ?? "");
    if (step.id !== undefined) {
      steps[step.id] = { outputs, outcome: isDone ? "success" : "failure" };
    }
    if (!isDone && step["continue-on-error"] !== true)
      status = { ...status, success: false, [ended.isCancelled ? "cancelled" : "failure"]: true };
  }
  if (status.cancelled) return { result: "cancelled", outputs: {}, log: log.join("\n") };
  return {
    result: status.success ? "success" : "failure",
    outputs: resolveAll(job.outputs, { ...base, env, steps }),
    log: log.join("\n"),
  };
}

/** A composite action of the repository stands for its steps. */
function stepsOf({ folder }: Run, step: Step): readonly Step[] {
  if (!step.uses?.startsWith("./")) return [step];
  const text = readFileSync(join(folder, step.uses, "action.yml"), "utf8");
  const { steps } = (parse(text) as { readonly runs: { readonly steps: Step[] } }).runs;
  return steps.map((inner) => ({ ...inner, ...(step.if !== undefined && { if: step.if }) }));
}

function contextsOf({ trigger, setup, id }: Run): Contexts {
  const { name, actor = "anna", sha, ref } = trigger;
  const { repository, token, defaultBranch = "main" } = setup;
  const event = { repository: { default_branch: defaultBranch }, ...trigger.event };
  const run = { run_id: id, repository, server_url: "https://github.com", token };
  return {
    github: { event_name: name, actor, event, sha, ref, ...run },
    runner: { temp: runnerTemp },
    vars: trigger.isFork ? {} : setup.variables,
    inputs: trigger.inputs ?? {},
  };
}

function ancestors(workflow: Workflow, needs: readonly string[]): string[] {
  return needs.flatMap((need) => [
    need,
    ...ancestors(workflow, [workflow.jobs[need]?.needs ?? []].flat()),
  ]);
}

function joined(parts: readonly JobResult[]): JobResult {
  const results = parts.map(({ result }) => result);
  const outputs = Object.assign({}, ...parts.map((part) => part.outputs)) as JobResult["outputs"];
  const order = ["failure", "cancelled", "success"] as const;
  const result = order.find((item) => results.includes(item)) ?? "skipped";
  return { result, outputs, log: "" };
}
