/** The end of an `up` for templates: the members have rendered them, and have reloaded their workloads. */
import { type Engine, listOnEach } from "../../docker/engine.ts";
import type { NamedEngine } from "../../docker/host.ts";
import { enginesFrom } from "../../docker/storedEngines.ts";
import { poll } from "../../host/poll.ts";
import { printNote } from "../../host/printable.ts";
import type { Labels } from "../../naming/labels.ts";
import type { TemplatesConfig } from "../../serf/config.ts";
import { agentContainers } from "../containers/lifecycle.ts";
import { describeTemplateProblems, readTemplateReports, type TemplateReport } from "./report.ts";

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

/** Milliseconds. A failure may be due to a member of which the gossip has not told yet. */
const retryTime = 5000;

/** @throws Error with the programs' own words if a template keeps failing, or is not applied within `startTimeout`. */
export async function awaitTemplates(only: Engine, input: TemplatesInput): Promise<void> {
  const { setting, members, revision, startTimeout, labels } = input;
  const engines = enginesFrom(input.engines, only);
  const agents = await listOnEach(engines, (engine) => agentContainers(engine, labels));
  const containers = agents.filter(({ name }) => members.includes(name));
  const isCurrent = (report: TemplateReport) => report.revision === revision;
  const isApplied = (report: TemplateReport) =>
    isCurrent(report) && report.problems.every(({ kind }) => kind === "incomplete");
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
  if (silent.length === 0 && current.every(isApplied)) {
    for (const sentence of describeTemplateProblems(problems)) printNote(sentence);
    return;
  }
  // Members that are left out can explain only why their own file is not up to date.
  const outdated = new Set(
    problems.filter(({ kind }) => kind !== "incomplete").map(({ target }) => target),
  );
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
