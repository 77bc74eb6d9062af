/** Gives edited templates to running members, and waits until they have rendered them and reloaded their workloads. */
import { EngineError, engineRetries } from "../../docker/api.ts";
import type { Engine } from "../../docker/engine.ts";
import { execute } from "../../docker/exec.ts";
import type { NamedEngine } from "../../docker/host.ts";
import { enginesFrom } from "../../docker/storedEngines.ts";
import { isMap, parseJson } from "../../system/json.ts";
import { poll, retry } from "../../system/poll.ts";
import { printNote } from "../../output/printable.ts";
import type { Labels } from "../../naming/labels.ts";
import { memberProgram } from "../../naming/names.ts";
import { configFile, type TemplatesConfig } from "../../serf/config.ts";
import { agentContainersOn } from "../containers/lifecycle.ts";
import {
  describeTemplateProblems,
  readTemplateReports,
  type TemplateMember,
  type TemplateProblem,
  type TemplateReport,
} from "./report.ts";
import { explainingWait } from "../../output/waits.ts";

export interface TemplatesInput extends Pick<TemplatesConfig, "revision" | "startTimeout"> {
  /** The workload's key, for example `groups.lb.workload`. */
  readonly setting: string;
  /** The names of the group's members. */
  readonly members: readonly string[];
  /** Empty for a stack without that setting. */
  readonly engines: readonly NamedEngine[];
  readonly labels: Labels;
  /** Not used: a change makes Pulumi wait again. */
  readonly containers: readonly string[];
}

interface Edits extends Pick<TemplatesInput, "setting" | "revision" | "startTimeout"> {
  readonly group: string;
}

/** Milliseconds. A failure may be due to a member of which the gossip has not told yet. */
const retryTime = 5000;

/**
 * Gives no member an edit: that takes a permit.
 *
 * @throws Error with the programs' own words if a template keeps failing, or is not applied within `startTimeout`.
 */
export async function awaitTemplates(only: Engine, input: TemplatesInput): Promise<void> {
  const { members, labels } = input;
  const engines = enginesFrom(input.engines, only);
  const agents = await agentContainersOn(engines, labels);
  const containers = agents.filter(({ name }) => members.includes(name));
  const problems = await explainingWait(awaitRevision(containers, input), () => [
    [`${input.setting}.templates`, "not all members have rendered them"],
  ]);
  for (const sentence of describeTemplateProblems(problems)) printNote(sentence);
}

/**
 * Gives one member the templates in the configuration volume, if those are the declared ones. Its workload is then not ready until it has passed its checks
 * for `minUptime` again.
 *
 * @returns false at once if nothing is new to the member, or if it is not running.
 * @throws Error as {@link awaitTemplates} does.
 */
export async function applyTemplates(container: TemplateMember, input: Edits): Promise<boolean> {
  const revision = await takeEdits(container, input);
  if (revision === undefined) return false;
  await awaitRevision([container], { ...input, revision, members: [container.name] });
  return true;
}

/** @returns the revision of the edits; undefined if there are none. */
async function takeEdits(
  { name, engine }: TemplateMember,
  { group, revision: declared, startTimeout }: Edits,
): Promise<string | undefined> {
  // The member first finishes the commands of its present templates.
  const timeout = (startTimeout + 30) * 1000;
  let attempts = 0;
  const take = async () => {
    attempts++;
    return await execute(
      engine,
      name,
      [memberProgram, "templates", "apply", configFile(group), declared],
      timeout,
      2 ** 20,
    ).catch(ignoreNotRunning);
  };
  const result = parseJson((await retry(take, engineRetries)) ?? "");
  const { revision, isNew } = isMap(result) ? result : {};
  if (typeof revision !== "string" || revision === "") return undefined;
  // An attempt whose answer was lost may have delivered the edits.
  return isNew === true || attempts > 1 ? revision : undefined;
}

function ignoreNotRunning(error: unknown): undefined {
  if (!(error instanceof EngineError && [404, 409].includes(error.status ?? 0))) throw error;
}

const isOutdated = ({ kind }: TemplateProblem): boolean => kind === "failed" || kind === "waiting";

/** @returns the problems of files that are up to date. */
async function awaitRevision(
  containers: readonly TemplateMember[],
  {
    setting,
    members,
    revision,
    startTimeout,
  }: Pick<TemplatesInput, "setting" | "members" | "revision" | "startTimeout">,
): Promise<TemplateProblem[]> {
  const isCurrent = (report: TemplateReport) => report.revision === revision;
  const isApplied = (report: TemplateReport) =>
    isCurrent(report) && !report.problems.some(isOutdated);
  const hasFailed = (report: TemplateReport) =>
    isCurrent(report) && report.problems.some(({ kind }) => kind === "failed");
  let failingSince: number | undefined;
  const reports = await poll(() => readTemplateReports(containers), {
    until: (reports) => {
      failingSince = reports.some(hasFailed) ? (failingSince ?? Date.now()) : undefined;
      return reports.every(isApplied) || Date.now() - (failingSince ?? Infinity) >= retryTime;
    },
    timeout: startTimeout * 1000,
    interval: 500,
  });
  const current = reports.filter(isCurrent);
  const problems = current.flatMap((report) => report.problems);
  const silent = members.filter((name) => !current.some(({ member }) => member === name));
  if (silent.length === 0 && current.every(isApplied)) return problems;
  // Members that are left out can explain only why their own file is not up to date.
  const outdated = new Set(problems.filter(isOutdated).map(({ target }) => target));
  throw new Error(
    [
      `${setting}.templates has not been applied.`,
      ...describeTemplateProblems(problems.filter(({ target }) => outdated.has(target))),
      ...(silent.length > 0 && !current.some(hasFailed)
        ? [`${silent.join(", ")} did not apply it within ${startTimeout} s (setting startTimeout).`]
        : []),
      "These members keep their last good files. Fix the template or restore the previous one, and run `up` again.",
    ].join("\n"),
  );
}
