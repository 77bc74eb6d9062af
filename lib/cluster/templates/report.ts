/** What running members say of their templates. */
import { ignoreEngineError } from "../../docker/api.ts";
import { execute } from "../../docker/exec.ts";
import { type FoundContainer, runningAgentContainers } from "../../docker/found.ts";
import { containerMask } from "../../docker/secrets.ts";
import { isMap, parseJson } from "../../system/json.ts";
import { onOneLine } from "../../output/printable.ts";
import { mapParallel } from "../../system/run.ts";
import { groupLabel } from "../../naming/labels.ts";
import { memberProgram } from "../../naming/names.ts";
import type { GroupConfig } from "../../serf/config.ts";

const kinds = ["failed", "waiting", "incomplete", "overwritten"] as const;

export type TemplateMember = Pick<FoundContainer, "name" | "engine">;

export interface TemplateProblem {
  readonly member: string;
  /** The path of the file in the container; `*` if the member does not say how its files are. */
  readonly target: string;
  /**
   * `failed`: the file is not up to date. `waiting`: for more members. `incomplete`: members are left out. `overwritten`:
   * another program's changes are lost, which no later `up` repairs.
   */
  readonly kind: (typeof kinds)[number];
  /** Whether it has failed only because the member or its agent does not answer. Default: false. */
  readonly isMemberDown?: boolean;
  /** Masked, and on one line. */
  readonly reason: string;
}

export interface TemplateReport {
  readonly member: string;
  /** That of the templates which the member has rendered and reloaded, or has failed to; empty until then. */
  readonly revision: string;
  readonly problems: readonly TemplateProblem[];
}

const maxParallelReads = 8;

export async function readTemplateReports(
  members: readonly TemplateMember[],
): Promise<TemplateReport[]> {
  return await mapParallel(members, maxParallelReads, readReport);
}

/** The workload can write the report too; see docker/member/internal/templates/templates.go. */
async function readReport({ name: member, engine }: TemplateMember): Promise<TemplateReport> {
  const output = await execute(engine, member, [memberProgram, "templates"], 10_000, 2 ** 20).catch(
    ignoreEngineError,
  );
  const report = parseJson(output ?? "");
  const { revision, problems } = isMap(report) ? report : {};
  if (typeof revision !== "string" || !Array.isArray(problems)) {
    const reason = "the member does not answer";
    return {
      member,
      revision: "",
      problems: [{ member, target: "*", kind: "failed", reason, isMemberDown: true }],
    };
  }
  if (problems.length === 0) return { member, revision, problems: [] };
  const mask = await containerMask(engine, member);
  return {
    member,
    revision,
    problems: problems.filter(isMap).map(({ target, kind, reason }) => ({
      member,
      target: onOneLine(String(target)),
      kind: kinds.find((known) => known === kind) ?? "failed",
      ...(kind === "noAgent" && { isMemberDown: true }),
      reason: onOneLine(mask(String(reason))),
    })),
  };
}

/** @param groups the configurations that the last `up` has written. */
export async function findTemplateProblems(
  containers: readonly FoundContainer[],
  groups: readonly GroupConfig[] = [],
): Promise<TemplateProblem[]> {
  const members = runningAgentContainers(containers).filter(({ labels }) =>
    groups.some(({ group, templates }) => templates && group === labels[groupLabel]),
  );
  return (await readTemplateReports(members)).flatMap(({ problems }) => problems);
}

const verbs: Readonly<Record<TemplateProblem["kind"], string>> = {
  failed: "is not up to date:",
  waiting: "is not up to date:",
  incomplete: "leaves out",
  overwritten: "was overwritten, although",
};

/** A sentence for each problem, in which the members with the same one are together. Failures come first. */
export function describeTemplateProblems(problems: readonly TemplateProblem[]): string[] {
  const sorted = problems.toSorted((a, b) => kinds.indexOf(a.kind) - kinds.indexOf(b.kind));
  const same = Map.groupBy(sorted, ({ target, reason }) => `${target} ${reason}`);
  return [...same.values()].map(([first, ...others]) => {
    const { member, target, kind, reason } = first!;
    const place = others.length === 0 ? member : `${member} and ${others.length} more`;
    return `The file ${target} in ${place} ${verbs[kind]} ${reason.replace(/\.$/, "")}.`;
  });
}
