import { markdownTable } from "../../../lib/output/table.ts";
import { formatRatio, formatSeconds, median, ratio, unknown } from "../report/figures.ts";
import { machinePart } from "../report/markdown.ts";
import type { Version } from "./names.ts";
import type { AppMeasurement, AppResults, Outcome } from "./result.ts";
import { scenarios } from "./scenarios.ts";
import { requestKinds, type Tally } from "./visitors.ts";

/** Renders apps.md. */
export function renderApps(results: AppResults): string {
  const { date, measurements } = results;
  const heading = ["", ...measurements.map(({ contender }) => contender)];
  const row = (title: string, cell: (measurement: AppMeasurement) => string) => [
    title,
    ...measurements.map(cell),
  ];
  const byScenario = (format: (outcome: Outcome) => string) =>
    markdownTable([
      heading,
      ...scenarios.map(({ name }) =>
        row(name, ({ outcomes }) => {
          const outcome = outcomes.find((candidate) => candidate.name === name);
          if (outcome === undefined) return unknown;
          return outcome.error === undefined ? format(outcome) : `${format(outcome)} (see below)`;
        }),
      ),
    ]);
  const errors = measurements.flatMap(errorLines);
  return [
    "# Apps: results",
    `Measured on ${date.slice(0, 10)}, as [the benchmark's README](../README.md#apps) describes. ` +
      "`–` means not measured, or that the contender has no such part.",
    "## Failed requests",
    byScenario(formatFailures),
    "## Times that the WebSocket was cut",
    byScenario(({ websocketCuts }) => String(websocketCuts)),
    "## Longest time without a response, in milliseconds",
    byScenario(({ longestGap }) => String(longestGap)),
    "## Seconds until the tool reports completion, or the failure is over",
    byScenario(({ seconds }) => seconds.toFixed(1)),
    "## Speed, as medians",
    markdownTable([
      heading,
      row("seconds for a release of 1 instance without load", ({ idleReleases }) =>
        formatSeconds(median(idleReleases)),
      ),
      row("throughput of `examples/web`, relative to HAProxy alone", throughputOf("example")),
      row("throughput of the Go server, relative to HAProxy alone", throughputOf("first")),
    ]),
    "## Which requests failed",
    markdownTable([
      ["contender", "scenario", ...requestKinds],
      ...measurements.flatMap(failureRows),
    ]),
    ...(errors.length === 0 ? [] : ["## Errors", errors.join("\n")]),
    ...machinePart(results),
  ]
    .join("\n\n")
    .concat("\n");
}

const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

const countFailures = ({ failures }: Tally) => sum(Object.values(failures));

function formatFailures({ requests }: Outcome): string {
  const tallies = Object.values(requests);
  return `${sum(tallies.map(countFailures))} of ${sum(tallies.map(({ sent }) => sent))}`;
}

function throughputOf(version: Version): (measurement: AppMeasurement) => string {
  return ({ throughput }) => {
    const ratios = (throughput[version] ?? []).map(({ own, plain }) => ratio(own, plain)!);
    return formatRatio(median(ratios));
  };
}

function failureRows({ contender, outcomes }: AppMeasurement): string[][] {
  return outcomes.flatMap(({ name, requests }) => {
    const counts = requestKinds.map((kind) => countFailures(requests[kind]));
    return sum(counts) === 0 ? [] : [[contender, name, ...counts.map(String)]];
  });
}

function errorLines({ contender, outcomes, error }: AppMeasurement): string[] {
  const firstLine = (text: string) => text.trim().split("\n")[0]!;
  return [
    ...outcomes.flatMap(({ name, error }) =>
      error === undefined ? [] : [`- ${contender}, ${name}: ${firstLine(error)}`],
    ),
    ...(error === undefined
      ? []
      : [`- ${contender} was not measured to the end: ${firstLine(error)}`]),
  ];
}
