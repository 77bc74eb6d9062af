/** The comment on a pull request, made from the reviews of its stacks. */
import { isStackName } from "../../lib/naming/names.ts";
import { UserError } from "../../lib/system/errors.ts";
import { codeBlock, inert } from "../../lib/output/inert.ts";
import { inRolloutOrder } from "../../lib/review/affectedStacks.ts";

/** The hidden first line that identifies the comment. */
export const marker = "<!-- serf-cluster: the review of this pull request -->";

/** A review stack has a comment of its own, because another workflow writes it. */
const reviewStackMarker = "<!-- serf-cluster: the review stack of this pull request -->";

export function markerOf({ isReviewStack }: Pick<CommentParts, "isReviewStack">): string {
  return isReviewStack ? reviewStackMarker : marker;
}

/** GitHub rejects a longer comment. */
export const maxCharacters = 65_536;

export interface CommentParts {
  readonly reviews: readonly Review[];
  /** Default: no, the reviews are previews and build checks. */
  readonly isReviewStack?: boolean | undefined;
  /** The untrusted source of the code that wrote the reviews; undefined if the code is trusted. */
  readonly writtenFor: "a fork" | "Dependabot" | undefined;
  readonly commit: string | undefined;
  /** The page with the full reviews. */
  readonly runUrl: string | undefined;
}

/** The comment, never longer than {@link maxCharacters}. */
export function commentOf(parts: CommentParts): string {
  const byStack = Map.groupBy(parts.reviews, ({ stack }) => stack);
  const reviews = inRolloutOrder([...byStack.keys()]).map((stack) => combined(byStack.get(stack)!));
  const nothing = parts.isReviewStack
    ? "The review stack was removed, with its volumes."
    : "This change concerns no stack any more.";
  if (reviews.length === 0) return joinParagraphs([markerOf(parts), nothing, footer(parts)]);
  let shown = reviews;
  for (;;) {
    const text = layout(shown, parts, shown !== reviews);
    if (text.length <= maxCharacters) return text;
    const longest = shown.reduce((a, b) => (contentOf(b).length > contentOf(a).length ? b : a));
    if (contentOf(longest) === "")
      return joinParagraphs([markerOf(parts), truncatedVerdicts(reviews), footer(parts)]);
    const reduction: Partial<Review> =
      longest.changes === undefined ? { lead: "" } : { changes: undefined };
    shown = shown.map((review) => (review === longest ? { ...review, ...reduction } : review));
  }
}

/** One review of a stack, which begins with its build check. */
function combined(reviews: readonly Review[]): Review {
  const build = reviews.find(({ isBuildCheck }) => isBuildCheck);
  const preview = reviews.find(({ isBuildCheck }) => !isBuildCheck);
  if (build === undefined || preview === undefined) return reviews[0]!;
  const lead = joinParagraphs([build.lead, preview.lead]);
  return { ...preview, verdict: `${build.verdict} ${preview.verdict}`, lead };
}

/** @param isReduced whether parts of the reviews are left out. */
function layout(shown: readonly Review[], parts: CommentParts, isReduced: boolean): string {
  const isFolded = shown.length > 1;
  const where =
    parts.runUrl === undefined ? "the job's summary" : `[the job's summary](${parts.runUrl})`;
  return joinParagraphs([
    markerOf(parts),
    shown.map((review) => verdictLine(review, isFolded)).join("\n"),
    parts.writtenFor === undefined
      ? ""
      : `> [!WARNING]\n> The change comes from ${parts.writtenFor}, and the code under review has written this ` +
        "review. Read the code before you rely on it.",
    ...shown.map((review) => {
      const text = contentOf(review);
      const isInline = text === "" || !isFolded;
      return isInline ? text : folded(`Stack <code>${review.stack}</code>`, text);
    }),
    isReduced ? `Not everything fits into a comment; ${where} has the whole reviews.` : "",
    footer(parts),
  ]);
}

function verdictLine({ stack, verdict, cautions }: Review, isFolded: boolean): string {
  // Cautions must stay visible when the review is collapsed.
  const visibleCautions = isFolded ? cautions.map((text) => ` **Caution: ${text}**`) : [];
  return `- \`${stack}\`: ${verdict}${visibleCautions.join("")}`;
}

function contentOf({ lead, changes }: Review): string {
  return joinParagraphs([lead, changes === undefined ? "" : folded("All changes", changes)]);
}

function folded(summary: string, text: string): string {
  return `<details><summary>${summary}</summary>\n\n${text}\n\n</details>`;
}

/** As many verdicts as fit, when there are hundreds. */
function truncatedVerdicts(reviews: readonly Review[]): string {
  const all = reviews.map((review) => `${verdictLine(review, false)}\n`).join("");
  const lines = all
    .slice(0, maxCharacters - 2000)
    .split("\n")
    .slice(0, -1);
  const hidden = reviews.length - lines.length;
  return [...lines, ...(hidden > 0 ? [`- … and ${hidden} more stacks`] : [])].join("\n");
}

function footer({ commit, runUrl }: CommentParts): string {
  const what = commit === undefined ? "Reviewed" : `Review of commit ${commit}`;
  const where = runUrl === undefined ? "" : ` by [this run](${runUrl})`;
  return commit === undefined && runUrl === undefined ? "" : `<sub>${what}${where}.</sub>`;
}

function joinParagraphs(parts: readonly string[]): string {
  return parts.filter((part) => part !== "").join("\n\n");
}

// Reads the reviews that `npm run preview -- --markdown FILE` writes. A fork may have written them.

/** A review, safe to publish. */
export interface Review {
  readonly stack: string;
  readonly isBuildCheck?: true;
  readonly verdict: string;
  readonly cautions: string[];
  readonly lead: string;
  readonly changes: string | undefined;
}

/** Verdicts and cautions are truncated to this many characters. */
const maxLineLength = 300;

/** @throws UserError if `text` is not a review. The message does not quote the content, which is untrusted. */
export function parseReview(text: string, file: string): Review {
  // A real review is much shorter than this limit.
  const lines = text.slice(0, 200_000).split(/\r?\n/);
  const [, title, stack = ""] =
    /^### (Stack|Images of stack) `([^`]*)`$/.exec(lines[0] ?? "") ?? [];
  const [, verdict] = /^\*\*(.+)\*\*$/.exec(lines[2] ?? "") ?? [];
  if (!isStackName(stack) || verdict === undefined) {
    throw new UserError(`${file} is no review; \`preview --markdown FILE\` writes one.`);
  }
  const fold = lines.indexOf("<details><summary>All changes</summary>", 3);
  const lead = lines.slice(3, fold === -1 ? undefined : fold);
  const changes = lines.slice(fold + 1).filter((line) => line !== "</details>");
  return {
    stack,
    ...(title !== "Stack" && { isBuildCheck: true }),
    verdict: oneLine(verdict),
    cautions: lead.flatMap((line, index) =>
      lead[index - 1] === "> [!CAUTION]" ? [oneLine(line.replace(/^> ?/, ""))] : [],
    ),
    lead: sanitizeMarkdown(lead),
    changes: fold === -1 ? undefined : sanitizeMarkdown(changes),
  };
}

function oneLine(text: string): string {
  return inert(text.length > maxLineLength ? `${text.slice(0, maxLineLength)}…` : text);
}

/** Converts lines to inert Markdown. Only code blocks are kept verbatim. */
function sanitizeMarkdown(lines: readonly string[]): string {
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
  return joinParagraphs(parts);
}
