/** The comment on a pull request, made from the reviews of its stacks. */
import { isStackName } from "../../lib/naming/names.ts";
import { UserError } from "../../lib/host/errors.ts";
import { codeBlock, inert } from "../../lib/host/inert.ts";
import { inRolloutOrder } from "./stacks.ts";

/** The first line of the comment, by which it is found. It is not shown. */
export const marker = "<!-- serf-cluster: the review of this pull request -->";

/** GitHub refuses a longer comment. */
export const maxCharacters = 65_536;

export interface CommentParts {
  readonly reviews: readonly Review[];
  /** Who has sent code that nobody here has read, and that has written the reviews; undefined if somebody has. */
  readonly writtenFor: "a fork" | "Dependabot" | undefined;
  readonly commit: string | undefined;
  /** The page with the whole reviews. */
  readonly runUrl: string | undefined;
}

/** The comment, never longer than {@link maxCharacters}. */
export function commentOf(parts: CommentParts): string {
  const order = inRolloutOrder(parts.reviews.map(({ stack }) => stack));
  const reviews = order.map((stack) => parts.reviews.find((one) => one.stack === stack)!);
  if (reviews.length === 0)
    return joined([marker, "This change concerns no stack any more.", footer(parts)]);
  let shown = reviews;
  for (;;) {
    const text = layout(shown, parts, shown !== reviews);
    if (text.length <= maxCharacters) return text;
    const longest = shown.reduce((a, b) => (contentOf(b).length > contentOf(a).length ? b : a));
    if (contentOf(longest) === "") return joined([marker, fewVerdicts(reviews), footer(parts)]);
    const less: Partial<Review> =
      longest.changes === undefined ? { lead: "" } : { changes: undefined };
    shown = shown.map((one) => (one === longest ? { ...one, ...less } : one));
  }
}

/** @param isReduced whether parts of the reviews are left out. */
function layout(shown: readonly Review[], parts: CommentParts, isReduced: boolean): string {
  const isFolded = shown.length > 1;
  const where =
    parts.runUrl === undefined ? "the job's summary" : `[the job's summary](${parts.runUrl})`;
  return joined([
    marker,
    shown.map((review) => verdictLine(review, isFolded)).join("\n"),
    parts.writtenFor === undefined
      ? ""
      : `> [!WARNING]\n> The change comes from ${parts.writtenFor}, and the code under review has written this ` +
        "review. Read the code before you rely on it.",
    ...shown.map((review) => {
      const text = contentOf(review);
      const isWhole = text === "" || !isFolded;
      return isWhole ? text : folded(`Stack <code>${review.stack}</code>`, text);
    }),
    isReduced ? `Not everything fits into a comment; ${where} has the whole reviews.` : "",
    footer(parts),
  ]);
}

function verdictLine({ stack, verdict, cautions }: Review, isFolded: boolean): string {
  // A caution must not be hidden in what is folded.
  const loud = isFolded ? cautions.map((text) => ` **Caution: ${text}**`) : [];
  return `- \`${stack}\`: ${verdict}${loud.join("")}`;
}

function contentOf({ lead, changes }: Review): string {
  return joined([lead, changes === undefined ? "" : folded("All changes", changes)]);
}

function folded(summary: string, text: string): string {
  return `<details><summary>${summary}</summary>\n\n${text}\n\n</details>`;
}

/** As many verdicts as fit, when there are hundreds. */
function fewVerdicts(reviews: readonly Review[]): string {
  const lines: string[] = [];
  let length = 0;
  for (const review of reviews) {
    const line = verdictLine(review, false);
    length += line.length + 1;
    if (length > maxCharacters - 2000) break;
    lines.push(line);
  }
  const hidden = reviews.length - lines.length;
  return hidden === 0 ? lines.join("\n") : [...lines, `- … and ${hidden} more stacks`].join("\n");
}

function footer({ commit, runUrl }: CommentParts): string {
  const what = commit === undefined ? "Reviewed" : `Review of commit ${commit}`;
  const where = runUrl === undefined ? "" : ` by [this run](${runUrl})`;
  return commit === undefined && runUrl === undefined ? "" : `<sub>${what}${where}.</sub>`;
}

function joined(parts: readonly string[]): string {
  return parts.filter((part) => part !== "").join("\n\n");
}

// Reads the reviews that `npm run preview -- --markdown FILE` writes. A fork may have written them.

/** A review, safe to publish. */
export type Review = Readonly<ReturnType<typeof parseReview>>;

/** More characters are not shown of a verdict or a caution. */
const longestLine = 300;

/** @throws UserError if it is no review. What is in the file is not repeated, since nobody knows what that is. */
export function parseReview(text: string, file: string) {
  // A review is much shorter.
  const lines = text.slice(0, 200_000).split(/\r?\n/);
  const [, stack = ""] = /^### Stack `([^`]*)`$/.exec(lines[0] ?? "") ?? [];
  const [, verdict] = /^\*\*(.+)\*\*$/.exec(lines[2] ?? "") ?? [];
  if (!isStackName(stack) || verdict === undefined) {
    throw new UserError(
      `${file} is no review; \`npm run preview -- --stack NAME --markdown FILE\` writes one.`,
    );
  }
  const fold = lines.indexOf("<details><summary>All changes</summary>", 3);
  const lead = lines.slice(3, fold === -1 ? undefined : fold);
  const changes = lines.slice(fold + 1).filter((line) => line !== "</details>");
  return {
    stack,
    verdict: oneLine(verdict),
    cautions: lead.flatMap((line, index) =>
      lead[index - 1] === "> [!CAUTION]" ? [oneLine(line.replace(/^> ?/, ""))] : [],
    ),
    lead: published(lead),
    changes: fold === -1 ? undefined : published(changes),
  };
}

function oneLine(text: string): string {
  return inert(text.length > longestLine ? `${text.slice(0, longestLine)}…` : text);
}

/** Lines as Markdown in which only blocks of code are kept as they are. */
function published(lines: readonly string[]): string {
  const parts: string[] = [];
  for (let from = 0; from < lines.length;) {
    const fenced = lines.findIndex((line, index) => index >= from && line.startsWith("```"));
    const start = fenced === -1 ? lines.length : fenced;
    parts.push(inert(lines.slice(from, start).join("\n")).trim());
    const [fence] = /^`+/.exec(lines[start] ?? "") ?? [];
    if (fence === undefined) break;
    const closed = lines.findIndex((line, index) => index > start && line === fence);
    const end = closed === -1 ? lines.length : closed;
    const language = lines[start] === `${fence}diff` ? "diff" : "text";
    parts.push(codeBlock(lines.slice(start + 1, end).join("\n"), language));
    from = end + 1;
  }
  return joined(parts);
}
