/** Records what live tests measure, and writes it into the tables of the documents. */
import { appendFileSync } from "node:fs";

/** A cell with what was measured. */
interface Measured {
  /** Its key in the results. */
  readonly measure: string;
  readonly unit: string;
}

/** A table of a document. */
export interface PublishedTable {
  readonly document: string;
  /** The command that generates it. */
  readonly command: string;
  readonly heading: readonly string[];
  readonly rows: readonly (readonly (string | Measured)[])[];
}

/** What one run has measured for a table. */
export interface Results {
  readonly date: string;
  /** Facts about the machine that affect the values. */
  readonly machine: Readonly<Record<string, string>>;
  /** By measure; one value per repetition. */
  readonly values: Readonly<Record<string, readonly number[]>>;
}

/** The environment variable with the file to which the tests append what they measure. */
export const measuresVariable = "SERF_MEASURES";

interface Line {
  readonly table: string;
  readonly measure: string;
  readonly value: number;
}

/** Records a value, if the run was started with `--record`. */
export function record(table: string, measure: string, value: number): void {
  const file = process.env[measuresVariable];
  if (file !== undefined) appendFileSync(file, `${JSON.stringify({ table, measure, value })}\n`);
}

/** The values of a table among all that were recorded. */
export function valuesOf(table: string, recorded: string): Results["values"] {
  const lines = recorded
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line) as Line)
    .filter((line) => line.table === table);
  return Object.fromEntries(
    Object.entries(Object.groupBy(lines, ({ measure }) => measure)).map(([measure, those = []]) => [
      measure,
      those.map(({ value }) => Number(value.toPrecision(3))),
    ]),
  );
}

/** The measurements of a table that have no value. */
export function missingIn(table: PublishedTable, values: Results["values"]): string[] {
  const measures = table.rows.flat().flatMap((cell) => (isText(cell) ? [] : cell.measure));
  return measures.filter((measure) => !(measure in values));
}

/**
 * Replaces a table between its markers in the document.
 *
 * @throws Error when the document does not have the markers.
 */
export function withTable(document: string, name: string, table: PublishedTable, results: Results) {
  const begin = `<!-- ${name}: made by \`${table.command}\` -->`;
  const end = `<!-- end of ${name} -->`;
  const [from, to] = [document.indexOf(begin), document.indexOf(end)];
  if (from < 0 || to < from)
    throw new Error(`${table.document} has no marks for the table: ${begin}`);
  const parts = [begin, render(table, results), origin(results), document.slice(to)];
  return document.slice(0, from) + parts.join("\n\n");
}

function origin({ date, machine }: Results): string {
  const facts = Object.entries(machine).map(([name, value]) => `${name} ${value}`);
  return `Measured on ${date}: ${facts.join(", ")}.`;
}

function render({ heading, rows }: PublishedTable, { values }: Results): string {
  const texts = rows.map((row) =>
    row.map((cell) => (isText(cell) ? cell : formatted(values[cell.measure], cell.unit))),
  );
  const isRight = (column: number) => !isText(rows[0]![column]!);
  // Padded as Prettier does it, so that the document passes the format check.
  const cells = [heading, ...texts].map((row) => row.map((cell) => cell.replaceAll("|", "\\|")));
  const widths = heading.map((_, column) => Math.max(...cells.map((row) => row[column]!.length)));
  const pad = (cell: string, column: number) =>
    isRight(column) ? cell.padStart(widths[column]!) : cell.padEnd(widths[column]!);
  const rule = widths.map((width, column) => (isRight(column) ? ":" : "-").padStart(width, "-"));
  const lines = cells.map((row) => row.map(pad)).toSpliced(1, 0, rule);
  return lines.map((row) => `| ${row.join(" | ")} |`).join("\n");
}

/** One value, or the smallest and the largest of several. */
function formatted(values: readonly number[] = [], unit: string): string {
  if (values.length === 0) return "–";
  const [least, most] = [Math.min(...values), Math.max(...values)].map(rounded) as [string, string];
  return least === most ? `${most} ${unit}` : `${least} to ${most} ${unit}`;
}

function rounded(value: number): string {
  return value < 1 ? String(Number(value.toPrecision(2))) : value.toFixed(1);
}

function isText(cell: string | Measured): cell is string {
  return typeof cell === "string";
}
