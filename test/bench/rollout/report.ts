import { markdownTable } from "../../../lib/output/table.ts";
import { formatRatio, formatSeconds } from "../report/figures.ts";
import { machinePart } from "../report/markdown.ts";
import type { Setting } from "../support/result.ts";
import { failedRequests, type Outcome } from "./observe.ts";
import type { OurOutcomes } from "./ours.ts";
import { parallelismOf, type SwarmOutcomes } from "./swarm.ts";
import { startTimeout } from "./web.ts";

export interface RolloutResults {
  readonly replicas: number;
  /** By what was changed. */
  readonly ours: Readonly<Record<string, OurOutcomes>>;
  readonly swarm: readonly SwarmOutcomes[];
}

/** Renders rollout.md. */
export function renderRollout(results: RolloutResults, setting: Setting): string {
  const { replicas } = results;
  const parts = [
    "# Rollouts",
    `Measured on ${setting.date.slice(0, 10)}, with ${replicas} instances behind HAProxy, under load. Each change was ` +
      "made once, and is timed until its command has returned. README.md describes the method.",
    "## The default, and one at a time",
    paceTable(results),
    "## A good version",
    `Swarm updates ${parallelismOf(replicas)} at a time. We change one member first, and then a quarter at a time.`,
    goodTable(results),
    "## A bad version",
    `Both tools give it ${startTimeout} s to pass its health check. Swarm's command includes its rollback. Ours ` +
      "stops, and the revert is a second `up`.",
    badTable(results),
    ...machinePart(setting),
  ];
  return `${parts.join("\n\n")}\n`;
}

function paceTable({ ours }: RolloutResults): string {
  const rows = Object.entries(ours).map(([kind, { good, oneAtATime }]) => [
    `a new ${kind}`,
    ...cellsOf(good),
    ...cellsOf(oneAtATime),
    formatRatio(good.seconds / oneAtATime.seconds),
  ]);
  const failed = "failed requests";
  const head = [
    "change",
    "seconds by default",
    failed,
    "with `maxUnavailable: 1`",
    failed,
    "ratio",
  ];
  return markdownTable([head, ...rows]);
}

const comparisonHead = ["change", "seconds", "failed requests"];

function goodTable({ ours, swarm }: RolloutResults): string {
  return markdownTable([
    comparisonHead,
    ...Object.entries(ours).map(([kind, { good }]) => [`ours, ${kind}`, ...cellsOf(good)]),
    ...swarm.map(({ order, good }) => [`Swarm, \`${order}\``, ...cellsOf(good)]),
  ]);
}

function badTable({ ours, swarm }: RolloutResults): string {
  return markdownTable([
    comparisonHead,
    ...Object.entries(ours).flatMap(([kind, { bad, revert }]) => [
      [`ours, ${kind}`, ...cellsOf(bad)],
      [`ours, revert of the ${kind}`, ...cellsOf(revert)],
    ]),
    ...swarm.map(({ order, bad }) => [`Swarm, \`${order}\``, ...cellsOf(bad)]),
  ]);
}

/** The seconds, and the failed requests with their causes. */
function cellsOf(outcome: Outcome): string[] {
  const causes = Object.keys(outcome.failures).join(", ");
  const failed = `${failedRequests(outcome)} of ${outcome.requests}`;
  return [formatSeconds(outcome.seconds), causes === "" ? failed : `${failed} (${causes})`];
}
