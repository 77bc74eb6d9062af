import { markdownTable } from "../../../lib/host/table.ts";
import { formatRatio, median, ratio, unknown } from "../report/figures.ts";
import { machinePart } from "../report/markdown.ts";
import type { Setting } from "../support/result.ts";
import { cases } from "./cases.ts";
import type { Served } from "./load.ts";

/** What happened in a case. */
interface AppOutcome extends Served {
  readonly name: string;
  /** Until the tool reported completion, or the failure was over. */
  readonly seconds: number;
  /** Problems other than failed requests. */
  readonly error?: string;
}

/** What was measured of one contender. */
export interface AppMeasurement {
  readonly contender: string;
  readonly outcomes: readonly AppOutcome[];
  /** Requests per second through its balancer, and through a plain HAProxy to the same instances, alternating. */
  readonly throughput?: readonly { readonly own: number; readonly plain: number }[];
  /** Why the measurement could not be completed. */
  readonly error?: string;
}

/** The content of test/bench/results/apps.json. */
interface AppResults extends Setting {
  readonly measurements: readonly AppMeasurement[];
}

/** Renders apps.md. */
export function renderApps(results: AppResults): string {
  const { date, measurements } = results;
  const heading = ["", ...measurements.map(({ contender }) => contender)];
  const table = (format: (outcome: AppOutcome) => string) =>
    markdownTable([
      heading,
      ...cases.map(({ name }) => [
        name,
        ...measurements.map(({ outcomes }) => {
          const outcome = outcomes.find((one) => one.name === name);
          if (outcome === undefined) return unknown;
          return outcome.error === undefined ? format(outcome) : `${format(outcome)} (see below)`;
        }),
      ]),
    ]);
  const notes = measurements.flatMap(({ contender, outcomes, error }) => [
    ...outcomes.flatMap(({ name, error }) =>
      error === undefined ? [] : [`- ${contender}, ${name}: ${firstLine(error)}`],
    ),
    ...(error === undefined
      ? []
      : [`- ${contender} was not measured to the end: ${firstLine(error)}`]),
  ]);
  return [
    "# Apps: results",
    `Measured on ${date.slice(0, 10)} as [the bench's README](../README.md#apps) describes.`,
    "## Failed requests",
    table(formatFailures),
    "## Seconds until the tool calls it done, or the fault is over",
    table(({ seconds }) => seconds.toFixed(1)),
    "## Longest time without an answer, in milliseconds",
    table(({ longestGap }) => String(longestGap)),
    "## Requests per second, compared with HAProxy alone",
    markdownTable([heading, ["median of the rounds", ...measurements.map(formatThroughput)]]),
    ...(notes.length === 0 ? [] : ["## What was not as it should be", notes.join("\n")]),
    ...machinePart(results),
  ]
    .join("\n\n")
    .concat("\n");
}

function formatFailures({ failures, requests }: AppOutcome): string {
  const failed = Object.values(failures).reduce((sum, count) => sum + count, 0);
  return `${failed} of ${requests}`;
}

function formatThroughput({ throughput = [] }: AppMeasurement): string {
  const ratios = throughput.map(({ own, plain }) => ratio(own, plain)!);
  return formatRatio(median(ratios));
}

function firstLine(text: string): string {
  return text.trim().split("\n")[0]!;
}
