/** A review of a preview in Markdown, for a pull request or a terminal. */
import { ownCommand } from "../output/advice.ts";
import { unknownString } from "../naming/resourceTypes.ts";
import { codeBlock, inertLine } from "../output/inert.ts";
import { onOneLine, shortened } from "../output/printable.ts";
import { formatTable, markdownTable, wrapCells } from "../output/table.ts";
import { appReviewNotes, siteWarnings, stepsSinceRelease } from "./apps.ts";
import { cautionsOf } from "./cautions.ts";
import { nothingChanges, verdictOf } from "./effects.ts";
import { changedSettings, factsOf } from "./facts.ts";
import {
  type Action,
  actionOf,
  atMost,
  changedProperties,
  changesResource,
  isResource,
  nameOf,
  policySentences,
  type Preview,
  type PreviewStep,
  refusal,
  typeOf,
  warningsOf,
} from "./preview.ts";
import { programChanges, removedDataWarnings } from "./programs.ts";
import { serviceSummary } from "./services.ts";
import { dataLossWarnings, memberSummary, withHeading } from "./verdict.ts";
import { upgradeNotes } from "./workloads.ts";

interface ReviewedStack {
  readonly stack: string;
  /** Sentences about what the preview itself cannot show. They precede the other cautions. Default: none. */
  readonly cautions?: readonly string[];
}

/** GitHub allows 65,536 characters in a comment; the rest is left for the workflow that posts it. */
export const maxCharacters = 60_000;

/** The review as Markdown, never longer than {@link maxCharacters}. */
export function markdownReview(preview: Preview, reviewed: ReviewedStack): string {
  const { verdict, warnings, notes, tables, counts, lines } = reviewOf(preview, reviewed);
  const head = [
    `### Stack \`${reviewed.stack}\``,
    `**${inertLine(verdict)}**`,
    ...warnings.map((text) => `> [!CAUTION]\n> ${inertLine(text)}`),
    ...notes.map(inertLine),
    ...tables.map(markdownTable),
    counts,
  ].join("\n\n");
  if (lines.length === 0) return `${head}\n`;
  for (let shown = lines.length; ; shown = Math.floor(shown / 2)) {
    const changes = codeBlock(atMost(shown, lines).join("\n"), "diff");
    const review = `${head}\n\n<details><summary>All changes</summary>\n\n${changes}\n\n</details>\n`;
    if (shown === 0 || review.length <= maxCharacters) return review;
  }
}

/** The review for a terminal, without the list of all changes. */
export function textReview(preview: Preview, reviewed: ReviewedStack): string {
  const { verdict, warnings, notes, tables, counts } = reviewOf(preview, reviewed);
  return [
    ...sentencesOf(verdict, warnings, notes),
    ...tables.map(([heading = [], ...rows]) =>
      formatTable(wrapCells([heading.map((title) => title.toUpperCase()), ...rows], 60)),
    ),
    counts,
  ].join("\n");
}

/** The review for Pulumi's own preview, which shows the resources and the program's messages. Undefined if nothing changes. */
export function shortReview(
  preview: Preview,
): { readonly text: string; readonly hasCautions: boolean } | undefined {
  const { verdict, warnings, effects } = reviewOf(preview, {});
  if (verdict.endsWith(nothingChanges)) return undefined;
  return {
    text: sentencesOf(verdict, warnings, effects).join("\n"),
    hasCautions: warnings.length > 0,
  };
}

function sentencesOf(verdict: string, warnings: string[], notes: string[]): string[] {
  return [verdict, ...warnings.map((text) => `CAUTION: ${text}`), ...notes].map(onOneLine);
}

export function failedReview(reason: string, stack: string): string {
  const verdict = "The preview failed, so nothing is known of what an `up` would change.";
  const advice = `Fix that, then run ${ownCommand("preview", `--stack ${stack}`)} to see the change.`;
  return markdownReport("Stack", stack, verdict, [advice], [reason.slice(0, maxCharacters / 2)]);
}

/** The result of a build check or of a review stack, in the form of a review. `outputs` are shown verbatim. */
export function markdownReport(
  title: "Stack" | "Images of stack",
  stack: string,
  verdict: string,
  notes: readonly string[],
  outputs: readonly string[],
): string {
  const head = [`### ${title} \`${stack}\``, `**${inertLine(verdict)}**`];
  const blocks = outputs.filter(Boolean).map((output) => codeBlock(output, "text"));
  return `${[...head, ...blocks, ...notes.map(inertLine)].join("\n\n")}\n`;
}

const unknownSettings =
  "Changed settings are not listed, because no `up` has recorded the previous ones yet.";

/** Longer values are shortened, or left out of the list of all changes. */
const maxValueLength = 80;

function reviewOf(preview: Preview, { cautions = [] }: Omit<ReviewedStack, "stack">) {
  const { steps = [], violations = [] } = preview;
  const settings = changedSettings(preview);
  const summary = serviceSummary(steps, settings) ?? memberSummary(preview);
  const siteSteps = stepsSinceRelease(preview);
  const refused = policySentences(violations.filter(({ isMandatory }) => isMandatory));
  const advised = policySentences(violations.filter(({ isMandatory }) => !isMandatory));
  const programs = programChanges(siteSteps);
  const outcome = verdictOf(preview, programs, summary);
  const verdict =
    factsOf(preview, "engineAddress").length === 0
      ? outcome
      : `If the new address is that of the same Docker engine or Swarm: ${outcome}`;
  const settingRows = settings.map(({ setting, before, after }) =>
    [setting, before, after].map((text) => shortened(onOneLine(text), maxValueLength)),
  );
  const tables = [summary.table, withHeading(["setting", "before", "after"], settingRows)];
  const stopping = factsOf(preview, "stopsFirst").map(({ group }) => group);
  const effects = [...summary.notes, ...appReviewNotes(siteSteps, stopping)];
  return {
    verdict: refusal(preview) + verdict,
    effects,
    warnings: [
      ...cautions,
      ...refused,
      ...removedDataWarnings(programs),
      ...cautionsOf(preview),
      ...steps.flatMap(dataLossWarnings),
      ...summary.warnings,
      ...siteWarnings(siteSteps, factsOf(preview, "maintenance").length > 0),
    ],
    notes: [
      // Not among the effects, since the program prints that note itself, also in an `up`.
      ...upgradeNotes(steps),
      ...effects,
      ...new Set(factsOf(preview, "note").map(({ note }) => note)),
      ...factsOf(preview, "settings").flatMap(({ changes }) => (changes ? [] : unknownSettings)),
      ...warningsOf(preview).map((warning) => `Warning: ${warning}`),
      ...advised.map((sentence) => `Advised by policy: ${sentence}`),
    ],
    tables: tables.filter(({ length }) => length > 1),
    counts: countsOf(steps),
    lines: linesOf(steps).map(onOneLine),
  };
}

/** For each action, its wording in the counts and the sign that begins its line in the diff. */
const actions: Readonly<Record<Action, readonly [counted: string, sign: string]>> = {
  create: ["to create", "+"],
  replace: ["to replace", "!"],
  update: ["to update", "!"],
  delete: ["to delete", "-"],
  same: ["unchanged", ""],
};

function countsOf(steps: readonly PreviewStep[]): string {
  const resources = steps.filter(isResource);
  const counts = Object.entries(actions).flatMap(([action, [counted]]) => {
    const count = resources.filter((step) => actionOf(step) === action).length;
    return count === 0 ? [] : [`${count} ${counted}`];
  });
  return `Resources: ${counts.join(", ") || "none"}.`;
}

/** A line for each change, with the property values that are short and not secret. */
function linesOf(steps: readonly PreviewStep[]): string[] {
  return steps.filter(changesResource).flatMap((step) => {
    const action = actionOf(step)!;
    const [type, name] = [typeOf(step), nameOf(step)];
    const head = `${actions[action][1]} ${action} ${type.replace(/^.*:/, "")} ${name}`;
    if (action === "create" || action === "delete") return [head];
    return [
      head,
      ...changedProperties(step).map(
        (property) => `!     ${property}${valueChange(step, property)}`,
      ),
    ];
  });
}

function valueChange({ oldState, newState }: PreviewStep, property: string): string {
  const oldAndNew = [oldState, newState].map((state) => state?.inputs?.[property]);
  const shown = oldAndNew.map((value) => (value === unknownString ? "(known after up)" : value));
  return shown.every(isReadable) ? `: ${shown.join(" → ")}` : "";
}

/** Whether a value is short enough to read at a glance and is not a secret, which Pulumi prints as `[secret]`. */
function isReadable(value: unknown): boolean {
  const isPlain = ["string", "number", "boolean"].includes(typeof value);
  return (
    isPlain && String(value).length <= maxValueLength && !/\[secret\]|[\n`]/.test(String(value))
  );
}
