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

/**
 * Operations dominated by Pulumi's own overhead are compared with a plain Pulumi program, and a large `destroy` with
 * Terraform, which also declares one resource per container.
 */
export const goals: readonly Goal[] = [
  ...[3, 20, 100].map((joiners) => ({
    what: `\`up\`, N = ${joiners}, relative to a plain Pulumi program`,
    atMost: 0.9,
    figure: relativeTo("plain Pulumi", "up", joiners),
  })),
  {
    what: "last container's start to all alive, N = 100, relative to a plain Pulumi program",
    atMost: 1,
    figure: relativeTo("plain Pulumi", "gap"),
  },
  ...[3, 20].map((joiners) => ({
    what: `\`destroy\`, N = ${joiners}, relative to a plain Pulumi program`,
    atMost: 0.75,
    figure: relativeTo("plain Pulumi", "destroy", joiners),
  })),
  {
    what: "preview that changes nothing, N = 100, relative to a plain Pulumi program",
    atMost: 1,
    figure: relativeTo("plain Pulumi", "plan"),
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
