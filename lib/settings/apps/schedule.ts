/** When a job runs: the five fields of a crontab. The program in the folder `clock` reads what is written here. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { packageFolder } from "../../host/packageFolder.ts";
import { optionalText, text, wholeNumber } from "../values/kinds.ts";

const fields = [
  ["minute", 0, 59],
  ["hour", 0, 23],
  ["day", 1, 31],
  ["month", 1, 12],
  // Sunday is 0, and 7 as well.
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

/** The most days that each month can have. */
const monthLengths = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

const newRun = "counts from the next run on";

export const scheduleSettings = {
  schedule: optionalText({
    description: "When the app runs, once in the whole cluster, instead of all the time",
    meaning: "none; then it runs all the time",
    allowed:
      "the five fields of a crontab, minute, hour, day, month and weekday, for example 0 3 * * MON-FRI; or a shortcut such as @daily",
    refusal: scheduleError,
    parse: parseSchedule,
    change: newRun,
  }),
  timeZone: text({
    description: "The time zone of the schedule",
    default: "UTC",
    allowed: "the name of a time zone, for example Europe/Berlin",
    parse: (received) => (isTimeZone(received) ? received : undefined),
    change: newRun,
  }),
  runTimeout: optionalText({
    ...wholeNumber(1, 604_800),
    description: "Seconds that a run by the schedule may take before it is stopped",
    meaning: "as many as it takes",
    change: newRun,
  }),
};

/**
 * @returns each field as `*` or as a list of numbers, and then `and` if two lists of days and of weekdays both have to fit;
 *   undefined if it is no schedule.
 */
export function parseSchedule(text: string): string | undefined {
  if (scheduleError(text) !== undefined) return undefined;
  const words = wordsIn(text);
  const lists = words.map((word, at) => (word === "*" ? word : valuesOf(word, at).join()));
  const needsBoth = !isEitherDay(words) && lists[2] !== "*" && lists[4] !== "*";
  return [...lists, ...(needsBoth ? ["and"] : [])].join(" ");
}

/** What is wrong with a schedule, as the rest of a sentence. */
export function scheduleError(text: string): string | undefined {
  const words = wordsIn(text);
  if (words[0]!.startsWith("@")) return `the shortcuts are ${[...shortcuts.keys()].join(", ")}`;
  if (words.length !== fields.length) return `it has ${words.length} of the 5 fields`;
  const values = words.map(valuesOf);
  const wrong = values.findIndex(({ length }) => length === 0);
  if (wrong >= 0) {
    const [name, least, most] = fields[wrong]!;
    return `its ${name} is ${words[wrong]!}, and ${name}s are ${least} to ${most}`;
  }
  const [, , days = [], months = []] = values;
  const comes = months.some((month) => days.some((day) => day <= monthLengths[month - 1]!));
  return comes || isEitherDay(words) ? undefined : "that day never comes";
}

/** As in cron, one of the day and the weekday is enough, unless either field begins with `*`. */
function isEitherDay([, , day = "", , weekday = ""]: readonly string[]): boolean {
  return !day.startsWith("*") && !weekday.startsWith("*");
}

/** Whether the scheduler knows a time zone. Node.js has its own list, with other names and in any case. */
export function isTimeZone(text: string): boolean {
  const zones = readFileSync(join(packageFolder, "components/apps/images/scheduler/zones.txt"), "utf8");
  return zones.trim().split(/\s+/).includes(text);
}

function wordsIn(text: string): string[] {
  return (shortcuts.get(text.trim()) ?? text).trim().split(/\s+/);
}

/** The numbers that a field allows, in order; none if it has a fault. */
function valuesOf(word: string, index: number): number[] {
  const [name, least, most] = fields[index]!;
  const numbered = word.replaceAll(/(?<![\w/])[a-z]{3}\b/gi, (named, at: number) => {
    const position = valueNames[name]?.indexOf(named.toLowerCase()) ?? -1;
    // As in FRI-SUN.
    if (position === 0 && name === "weekday" && word[at - 1] === "-" && !/sun-sun/i.test(word))
      return "7";
    return position < 0 ? named : String(least + position);
  });
  const parts = numbered.split(",").map((part) => {
    const found = /^(?:(\d+)|(?:\*|(\d+)-(\d+))(?:\/(\d+))?)$/.exec(part);
    if (found === null) return [];
    const [, only, first = only ?? least, last = only ?? most, every = 1] = found;
    const [from, to, step] = [first, last, every].map(Number) as [number, number, number];
    if (from < least || to > most || from > to || step < 1) return [];
    return Array.from({ length: Math.floor((to - from) / step) + 1 }, (_, at) => from + at * step);
  });
  if (parts.some(({ length }) => length === 0)) return [];
  const values = parts.flat().map((value) => (name === "weekday" ? value % 7 : value));
  return [...new Set(values)].sort((one, other) => one - other);
}
