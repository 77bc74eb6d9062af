/** Job schedules in five-field crontab syntax. `docker/scheduler` reads the normalized form. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { packageFolder } from "../../pulumi/packageFolder.ts";
import { optionalText, text, wholeNumber } from "../values/kinds.ts";

const fields = [
  ["minute", 0, 59],
  ["hour", 0, 23],
  ["day", 1, 31],
  ["month", 1, 12],
  // Both 0 and 7 mean Sunday.
  ["weekday", 0, 7],
] as const;

const valueNames: Readonly<Record<string, readonly string[]>> = {
  month: "jan feb mar apr may jun jul aug sep oct nov dec".split(" "),
  weekday: "sun mon tue wed thu fri sat".split(" "),
};

const shortcuts = new Map([
  ["@hourly", "0 * * * *"],
  ["@daily", "0 0 * * *"],
  ["@midnight", "0 0 * * *"],
  ["@weekly", "0 0 * * 0"],
  ["@monthly", "0 0 1 * *"],
  ["@yearly", "0 0 1 1 *"],
  ["@annually", "0 0 1 1 *"],
]);

/** The maximum number of days in each month. */
const monthLengths = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

const newRun = "takes effect with the next run";

export const scheduleSettings = {
  schedule: optionalText({
    description:
      "A cron schedule. The app runs once per cluster at each scheduled time, instead of continuously",
    meaning: "none; then it runs all the time",
    allowed:
      "the five fields of a crontab, minute, hour, day, month and weekday, for example 0 3 * * MON-FRI, or a shortcut such as @daily",
    refusal: scheduleError,
    parse: parseSchedule,
    change: newRun,
    sharing: "printAndCopy",
  }),
  timeZone: text({
    description: "The time zone of the schedule",
    default: "UTC",
    allowed: "the name of a time zone, for example Europe/Berlin",
    parse: (received) => (isTimeZone(received) ? received : undefined),
    change: newRun,
    sharing: "printAndCopy",
  }),
  runTimeout: optionalText({
    ...wholeNumber(1, 604_800),
    description: "Seconds that a scheduled run may take before it is stopped",
    meaning: "no limit",
    change: newRun,
    sharing: "printAndCopy",
  }),
};

/**
 * @returns each field as `*` or as a list of numbers, followed by `and` if both the day list and the weekday list must
 *   match; undefined if the schedule is invalid.
 */
export function parseSchedule(text: string): string | undefined {
  if (scheduleError(text) !== undefined) return undefined;
  const words = splitFields(text);
  const lists = words.map((word, at) => (word === "*" ? word : valuesOf(word, at).join()));
  const needsBoth = !isEitherDay(words) && lists[2] !== "*" && lists[4] !== "*";
  return [...lists, ...(needsBoth ? ["and"] : [])].join(" ");
}

/** Why a schedule is invalid, as the end of the error message. */
export function scheduleError(text: string): string | undefined {
  const words = splitFields(text);
  if (words[0]!.startsWith("@")) return `the shortcuts are ${[...shortcuts.keys()].join(", ")}`;
  if (words.length !== fields.length) return `it has ${words.length} of the 5 fields`;
  const values = words.map(valuesOf);
  const invalidIndex = values.findIndex(({ length }) => length === 0);
  if (invalidIndex >= 0) {
    const [name, min, max] = fields[invalidIndex]!;
    return `its ${name} is ${words[invalidIndex]!}, and ${name}s are ${min} to ${max}`;
  }
  const [, , days = [], months = []] = values;
  const dateExists = months.some((month) => days.some((day) => day <= monthLengths[month - 1]!));
  return dateExists || isEitherDay(words) ? undefined : "that day never comes";
}

/** As in cron, either the day or the weekday must match, unless either field begins with `*`. */
function isEitherDay([, , day = "", , weekday = ""]: readonly string[]): boolean {
  return !day.startsWith("*") && !weekday.startsWith("*");
}

/** Whether the scheduler knows a time zone. Node.js's own list has other names and is case-insensitive. */
export function isTimeZone(text: string): boolean {
  const zones = readFileSync(join(packageFolder, "docker/scheduler/zones.txt"), "utf8");
  return zones.trim().split(/\s+/).includes(text);
}

function splitFields(text: string): string[] {
  return (shortcuts.get(text.trim()) ?? text).trim().split(/\s+/);
}

/** The numbers that a field allows, in order; empty if the field is invalid. */
function valuesOf(word: string, index: number): number[] {
  const [name, min, max] = fields[index]!;
  const numbered = word.replaceAll(/(?<![\w/])[a-z]{3}\b/gi, (named, at: number) => {
    const position = valueNames[name]?.indexOf(named.toLowerCase()) ?? -1;
    // As in FRI-SUN.
    if (position === 0 && name === "weekday" && word[at - 1] === "-" && !/sun-sun/i.test(word))
      return "7";
    return position < 0 ? named : String(min + position);
  });
  const parts = numbered.split(",").map((part) => {
    const match = /^(?:(\d+)|(?:\*|(\d+)-(\d+))(?:\/(\d+))?)$/.exec(part);
    if (match === null) return [];
    const [, only, first = only ?? min, last = only ?? max, every = 1] = match;
    const [from, to, step] = [first, last, every].map(Number) as [number, number, number];
    if (from < min || to > max || from > to || step < 1) return [];
    return Array.from({ length: Math.floor((to - from) / step) + 1 }, (_, at) => from + at * step);
  });
  if (parts.some(({ length }) => length === 0)) return [];
  const values = parts.flat().map((value) => (name === "weekday" ? value % 7 : value));
  return [...new Set(values)].sort((a, b) => a - b);
}
