/** The issue about a stack's drift. */
import { UserError } from "../../lib/system/errors.ts";
import { parseJson } from "../../lib/system/json.ts";
import { ownCommand } from "../../lib/output/advice.ts";
import { markdownTable } from "../../lib/output/table.ts";

const columns = ["what", "declared", "found", "side"] as const;

/** A row of `npm run drift -- --json`. */
export type DriftRow = Readonly<Record<(typeof columns)[number], string>>;

export const label = "drift";

/** GitHub rejects a longer issue body. */
export const maxCharacters = 65_536;

const sides: readonly unknown[] = ["configuration", "state", "engine", "membership"];

/** @throws UserError if `text` is not the output of `npm run drift -- --json`, or reports an unknown state. */
export function parseDrift(text: string, file: string): DriftRow[] {
  const rows = parseJson(text);
  if (!Array.isArray(rows) || !rows.every(isRow)) {
    throw new UserError(
      `${file} is not what \`drift --json\` prints, so nobody knows what has drifted; ` +
        "the issue is left as it is.",
    );
  }
  const unknown = rows.filter(({ found }) => found === "unknown").map(({ what }) => what);
  if (unknown.length > 0) {
    throw new UserError(
      `The state of ${unknown.join(", ")} is not known, so nobody knows what has drifted; the issue is left as it is.`,
    );
  }
  return rows;
}

function isRow(value: unknown): value is DriftRow {
  const row = (value ?? {}) as Record<string, unknown>;
  return columns.every((name) => typeof row[name] === "string") && sides.includes(row["side"]);
}

/** The hidden first line that identifies the issue. */
export function markerOf(stack: string): string {
  return `<!-- serf-cluster: the drift of stack ${stack} -->`;
}

/** The issue body, never longer than {@link maxCharacters}. */
export function driftBody(stack: string, rows: readonly DriftRow[], runUrl?: string): string {
  const cells = rows.map((row) => columns.map((name) => row[name]));
  for (let shown = rows.length; ; shown = Math.floor(shown / 2)) {
    const hidden = rows.length - shown;
    const body = [
      markerOf(stack),
      `Stack \`${stack}\` differs from what is declared in ${rows.length} ${rows.length === 1 ? "place" : "places"}.`,
      ...(shown > 0 ? [markdownTable([columns, ...cells.slice(0, shown)])] : []),
      ...(hidden > 0 ? [`… and ${hidden} more.`] : []),
      `${ownCommand("drift", `--stack ${stack}`)} lists the differences, ${ownCommand("start", `--stack ${stack}`)} removes them. This ` +
        "issue is updated while they change, and closed when they are gone.",
      ...(runUrl === undefined ? [] : [`${runLinkPrefix}${runUrl}).`]),
    ].join("\n\n");
    if (body.length <= maxCharacters) return body;
  }
}

const runLinkPrefix = "Found by [this run](";

/** Whether two issue bodies describe the same drift, ignoring the link to the run. */
export function isSameDrift(first: string, second: string): boolean {
  const [a, b] = [first, second].map((text) =>
    text.replaceAll("\r\n", "\n").split(`\n\n${runLinkPrefix}`)[0]!.trim(),
  );
  return a === b;
}
