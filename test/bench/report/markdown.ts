import { markdownTable } from "../../../lib/output/table.ts";
import {
  formatBytes,
  formatRatio,
  formatSeconds,
  formatSpread,
  median,
  medianOf,
  ratio,
  unknown,
  valuesOf,
} from "./figures.ts";
import {
  type ContenderName,
  contenderNames,
  type Metric,
  metrics,
  type Results,
  type Setting,
} from "../support/result.ts";

/** The metrics in the table of each N, with their headings. */
const columns = {
  up: "up",
  cpu: "CPU",
  gap: "gap",
  plan: "plan",
  apply: "apply",
  destroy: "destroy",
};

/** The metrics that only this project's contender has. */
const ownMetrics = ["grow", "shrink", "rebuild"] as const;

/** Renders results.md. */
export function renderMarkdown(results: Results): string {
  const { date, profile, missing, sizes } = results;
  const absent = Object.entries(missing).map(([name, why]) => `- **${name} is missing**: ${why}`);
  return [
    "# Results",
    `Measured on ${date.slice(0, 10)}. Times are in seconds: the median of the rounds, with the ` +
      "minimum and maximum in parentheses. `–` means not measured. README.md describes the method. " +
      `The agents' profile is ${profile}.`,
    "All contenders use the same image. It was built once at the beginning and kept under a tag of the " +
      "bench, so our own `up` finds all layers of its build in the engine's cache.",
    ...(absent.length > 0 ? [absent.join("\n")] : []),
    ...ratioPart(results),
    "![Seconds of up by the number of joiners](up.svg)",
    ...sizes.flatMap((joiners) => sizePart(results, joiners)),
    "## What is measured",
    Object.entries(metrics)
      .map(([name, meaning]) => `- \`${name}\`: ${meaning}`)
      .join("\n"),
    ...machinePart(results),
    ...parallelismPart(results),
    ...failurePart(results),
  ]
    .join("\n\n")
    .concat("\n");
}

export function machinePart({ machine, versions }: Setting): string[] {
  return ["## Machine", markdownTable([["", ""], ...Object.entries({ ...machine, ...versions })])];
}

function ratioPart(results: Results): string[] {
  const compared = ["up", "plan", "destroy"] as const;
  const rows = (["plain Pulumi", "patched Pulumi", "terraform", "compose"] as const).flatMap(
    (other) =>
      results.sizes.map((joiners) => [
        other,
        String(joiners),
        ...compared.map((metric) =>
          formatRatio(
            ratio(
              medianOf(results, "ours", joiners, metric),
              medianOf(results, other, joiners, metric),
            ),
          ),
        ),
      ]),
  );
  return [
    "## Ratios",
    "Our median time divided by the other contender's in the same run. Below 1, this project is faster.",
    markdownTable([["compared with", "joiners", ...compared], ...rows]),
  ];
}

function sizePart(results: Results, joiners: number): string[] {
  const heading = [`N = ${joiners}`, ...Object.values(columns), "up / limit", "state"];
  const limit = medianOf(results, "limit", joiners, "up");
  const measured = contenderNames.filter((name) =>
    results.measurements.some(({ contender }) => contender === name),
  );
  const rows = measured.map((name) => [
    name,
    ...(Object.keys(columns) as Metric[]).map((metric) => cell(results, name, joiners, metric)),
    formatRatio(ratio(medianOf(results, name, joiners, "up"), limit)),
    formatBytes(medianOf(results, name, joiners, "state")),
  ]);
  const own = ownMetrics.map((metric) => [metrics[metric], cell(results, "ours", joiners, metric)]);
  // Counted, since an interrupted run has fewer rounds than requested.
  const { length: rounds } = valuesOf(results, "ours", joiners, "up");
  return [
    `## ${joiners} joiners, ${rounds} ${rounds === 1 ? "round" : "rounds"}`,
    markdownTable([heading, ...rows]),
    markdownTable([["ours", "seconds"], ...own]),
  ];
}

function cell(results: Results, name: ContenderName, joiners: number, metric: Metric): string {
  const values = valuesOf(results, name, joiners, metric);
  if (values.length === 0) return unknown;
  return `${formatSeconds(median(values))} (${formatSpread(values)})`;
}

function parallelismPart({ limitParallelism, parallelismTried }: Results): string[] {
  if (limitParallelism === undefined) return [];
  const title = "## The limit's parallelism";
  const chosen = `The limit creates ${limitParallelism} containers at once.`;
  if (parallelismTried.length === 0)
    return [title, `${chosen} This was set with \`--parallelism\`.`];
  const tried = parallelismTried.map(({ atOnce, seconds }) => [
    String(atOnce),
    formatSeconds(median(seconds)),
    formatSpread(seconds),
  ]);
  return [
    title,
    `${chosen} This was the fastest of these, with 20 joiners:`,
    markdownTable([["at once", "median, s", "spread, s"], ...tried]),
  ];
}

function failurePart({ failures }: Results): string[] {
  if (failures.length === 0) return [];
  const rows = failures.map(({ contender, joiners, round, step, reason }) => [
    contender,
    String(joiners),
    String(round),
    step,
    summaryOf(reason),
  ]);
  return ["## Failures", markdownTable([["contender", "N", "round", "step", "reason"], ...rows])];
}

/** The first line says what failed; the last line of a command's output usually says why. */
function summaryOf(reason: string): string {
  const [first, ...rest] = reason.trim().split("\n");
  return [first, ...rest.slice(-1)].join(" ").slice(0, 300);
}
