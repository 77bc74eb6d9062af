/** The headline and the review name what `up` then does, and nothing else is touched. */
import { isDeepStrictEqual } from "node:util";
import { type Attempt, isWhole } from "../attempt.ts";
import { payloadOf } from "../baseStack.ts";
import type { Snapshot, Unit } from "../snapshot.ts";

const effects = ["joins", "leaves", "is replaced", "reloads"] as const;
type Effect = (typeof effects)[number];

/** How the headline and the review put each effect. */
const phrases: Readonly<Record<Effect, RegExp>> = {
  joins: /^joins?\b/,
  leaves: /^leaves?\b/,
  "is replaced": /^(that (is|are) down )?(is|are) (replaced|recreated)/,
  reloads: /^(reloads?|runs? the events)\b/,
};

/** What a member that keeps running changes only if it is told to. Its template and its readiness follow other members. */
function toldPart({ report }: Unit): unknown[] {
  const tags = report["tags"]?.replace(/,?\["(ready|app)","[^"]*"\]/g, "");
  return [tags, report["version"], report["scripts"]];
}

function effectOn(before: Unit | undefined, after: Unit | undefined): Effect | undefined {
  if (before === undefined || after === undefined) return before ? "leaves" : "joins";
  if (before.id !== after.id) return "is replaced";
  const areKnown = before.report["tags"] !== undefined && after.report["tags"] !== undefined;
  return areKnown && !isDeepStrictEqual(toldPart(before), toldPart(after)) ? "reloads" : undefined;
}

function effectsOn(before: Snapshot["members"], after: Snapshot["members"]): Map<string, Effect> {
  const names = new Set([...before.keys(), ...after.keys()]);
  return new Map(
    [...names].flatMap((name) => {
      const effect = effectOn(before.get(name), after.get(name));
      return effect ? [[name, effect]] : [];
    }),
  );
}

export function announcedFindings(attempt: Attempt): string[] {
  const { before, after, preview, review } = attempt;
  const findings = [
    ...(preview === undefined ? [] : headlineFindings(attempt, preview)),
    ...(review === undefined ? [] : reviewFindings(attempt, review)),
    ...successFindings(attempt),
  ];
  if (!isDeepStrictEqual(before.neighbours, after.neighbours))
    findings.push("the containers of the other cluster have changed");
  if (preview?.includes("SerfCluster (shop-db):"))
    findings.push("the preview announces a change of the other cluster");
  return findings;
}

/** After a disturbance, a member that the state has may be missing, and one that it lacks may run. */
function isOrderly({ before }: Attempt, announced: string): boolean {
  const areRunning = [...before.members.values()].every(({ isRunning }) => isRunning);
  return (
    areRunning && !/that (is|are) down|An earlier run failed|interrupted while/.test(announced)
  );
}

function headlineFindings(attempt: Attempt, preview: string): string[] {
  const done = effectsOn(attempt.before.members, attempt.after.members);
  const clauses = [...preview.matchAll(/\b(\d+) members? ([a-z ]+)/g)];
  const announced = (effect: Effect) =>
    clauses.reduce(
      (sum, [, count, words]) => sum + (phrases[effect].test(words!) ? Number(count) : 0),
      0,
    );
  const namesWith = (...wanted: Effect[]) =>
    [...done].filter(([, effect]) => wanted.includes(effect)).map(([name]) => name);
  const isExact = isWhole(attempt) && isOrderly(attempt, preview);
  const lifecycle = effects.filter((effect) => effect !== "reloads");
  // Half of a replacement looks like a member that leaves or joins.
  const comparisons: Effect[][] = isExact ? lifecycle.map((effect) => [effect]) : [lifecycle];
  const findings = [...comparisons, [...effects]].flatMap((compared) => {
    const names = namesWith(...compared);
    const count = compared.reduce((sum, effect) => sum + announced(effect), 0);
    // A reload may change nothing that a member shows.
    const holds = isExact && compared.length === 1 ? names.length === count : names.length <= count;
    if (holds || removesUnrecorded(preview)) return [];
    return `the headline counts ${count} for "${compared.join(" or ")}", but that is true of [${names.join(", ")}]`;
  });
  return [...findings, ...otherFindings(attempt, preview, "the headline")];
}

/** The program says that beside the headline. */
const removesUnrecorded = (preview: string): boolean => preview.includes("An earlier run failed");

function reviewFindings(attempt: Attempt, review: string): string[] {
  const rows = [...review.matchAll(/^\| (serf-\S+) \| ([^|]+) \| ([^|]+) \|/gm)];
  const done = effectsOn(attempt.before.members, attempt.after.members);
  const isExact = isWhole(attempt) && isOrderly(attempt, review + attempt.output);
  const isOfServices = review.includes("| service | members |") || attempt.preview === undefined;
  const announced = new Map(
    rows.map(([, name, second, third]) => [name!, isOfServices ? third! : second!]),
  );
  const rowOf = (member: string) => announced.get(isOfServices ? member.split(".")[0]! : member);
  const unannounced = [...done].filter(([name, effect]) => {
    const row = rowOf(name);
    // The table has a row only for a service that changes.
    if (isOfServices && effect === "reloads") return !review.includes("The event deploy rolls out");
    if (row === undefined) return !removesUnrecorded(attempt.output);
    if (isOfServices) return row.includes("its tasks stay");
    return isExact ? !phrases[effect].test(row) : effect !== "reloads" && phrases.reloads.test(row);
  });
  const isTouched = (row: string) =>
    [...done.keys()].some((name) => name === row || name.startsWith(`${row}.`));
  const undone = [...announced].filter(
    ([name, row]) => isExact && !isTouched(name) && /^(joins|leaves)|replaced|is scaled/.test(row),
  );
  return [
    ...unannounced.map(
      ([name, effect]) => `${name} ${effect}, but the review says: ${rowOf(name) ?? "nothing"}`,
    ),
    ...undone.map(
      ([name, row]) => `the review says that ${name} ${row}, but nothing has happened to it`,
    ),
    ...otherFindings(attempt, review, "the review"),
  ];
}

/** Apps and the gossip key. */
function otherFindings(attempt: Attempt, text: string, source: string): string[] {
  const { before, after, happenings } = attempt;
  const findings: string[] = [];
  const isApp = ({ role }: Unit) => role === "app" || role === "job";
  const stopped = [...before.others].filter(
    ([, unit]) =>
      isApp(unit) &&
      unit.isRunning &&
      happenings.some(({ id, what }) => id === unit.id && what === "stop"),
  );
  for (const [name, { group }] of stopped) {
    const isNamed = new RegExp(
      `The (app|job)s? [\\w, ]*\\b${group}\\b|There are more changes`,
    ).test(text);
    if (!isNamed && !removesUnrecorded(attempt.output))
      findings.push(`the ${name} was stopped, which ${source} omits`);
  }
  const [oldKey, newKey] = [before, after].map(keyOf);
  if (oldKey && newKey && oldKey !== newKey && !text.includes("The gossip key rotates"))
    findings.push(`the gossip key has changed, which ${source} omits`);
  return findings;
}

function keyOf({ members }: Snapshot): string | undefined {
  const seed = [...members.values()].find(({ role }) => role === "seed");
  return seed?.report["keys"]?.match(/"([^"]+)"/)?.[1];
}

/** What `up` says about the declared event is true. */
function successFindings({ output, after, settings }: Attempt): string[] {
  const [claim = ""] = /The event deploy has succeeded on .*/.exec(output) ?? [];
  return [...after.members]
    .filter(
      ([name, { report }]) =>
        new RegExp(`${name}[,. ]`).test(claim) && report["version"] !== payloadOf(settings, name),
    )
    .map(
      ([name, { report }]) =>
        `\`up\` says that the event has succeeded on ${name}, which runs ${report["version"]!}`,
    );
}
