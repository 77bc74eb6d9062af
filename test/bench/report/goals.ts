import { formatRatio, formatSeconds, medianOf, ratio, unknown } from "./figures.ts";
import type { ContenderName, Metric, Results } from "../support/result.ts";

/** A performance goal of this project. */
interface Goal {
  readonly what: string;
  /** The goal is met when the figure is at most this. */
  readonly atMost: number;
  /** Default: a ratio. */
  readonly unit?: "s";
  /** The figure; undefined when it was not measured completely. */
  readonly figure: (results: Results) => number | undefined;
}

/** Our figure divided by another contender's. */
function relativeTo(contender: ContenderName, metric: Metric, joiners = 100): Goal["figure"] {
  return (results) =>
    ratio(
      medianOf(results, "ours", joiners, metric),
      medianOf(results, contender, joiners, metric),
    );
}

/** The same goal for each size. */
function relativeToPlain(operation: string, metric: Metric, atMost: number): Goal[] {
  return [3, 20, 100].map((joiners) => ({
    what: `${operation}, N = ${joiners}, relative to a plain Pulumi program`,
    atMost,
    figure: relativeTo("plain Pulumi", metric, joiners),
  }));
}

/**
 * Operations dominated by Pulumi's own overhead are compared with a plain Pulumi program, and a large `destroy` with
 * Terraform, which also declares one resource per container.
 */
export const goals: readonly Goal[] = [
  ...relativeToPlain("`up`", "up", 0.9),
  ...relativeToPlain("preview that changes nothing", "plan", 0.6),
  ...relativeToPlain("`destroy`", "destroy", 0.5),
  {
    what: "last container's start to all alive, N = 100, relative to a plain Pulumi program",
    atMost: 1,
    figure: relativeTo("plain Pulumi", "gap"),
  },
  {
    what: "`destroy`, N = 100, relative to `terraform destroy`",
    atMost: 0.6,
    figure: relativeTo("terraform", "destroy"),
  },
  {
    what: "`up` from 100 joiners to 101, relative to `up` of 100",
    atMost: 0.25,
    figure: (results) =>
      ratio(medianOf(results, "ours", 100, "grow"), medianOf(results, "ours", 100, "up")),
  },
  {
    what: "last container's start to all alive, N = 100",
    atMost: 2,
    unit: "s",
    figure: (results) => medianOf(results, "ours", 100, "gap"),
  },
];

/** A goal with its limit, its figure, and whether it is met. */
export function judge({ what, atMost, unit, figure }: Goal, results: Results): string[] {
  const format = (value: number) => (unit ? `${formatSeconds(value)} s` : formatRatio(value));
  const value = figure(results);
  if (value === undefined) return [what, format(atMost), unknown, "not measured"];
  return [what, format(atMost), format(value), value <= atMost ? "met" : "**not met**"];
}
