import { inertLine } from "./inert.ts";
import { onOneLine } from "./printable.ts";

/** A table with aligned columns; the first row is the heading. No cell can look like a row or a column of its own. */
export function formatTable(texts: readonly (readonly string[])[]): string {
  const rows = texts.map((row) => row.map(escapeCell));
  const [heading = []] = rows;
  const widths = heading.map((_, column) =>
    Math.max(...rows.map((row) => row[column]?.length ?? 0)),
  );
  const lines = rows.map((row) => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)));
  return lines.map((line) => line.join("  ").trimEnd()).join("\n");
}

/** Escapes repeated spaces, except leading ones, so that only columns are separated by several spaces. */
function escapeCell(text: string): string {
  return onOneLine(text).replaceAll(/(?<=\S {1,1000}) /g, "\\u0020");
}

/** Breaks each cell that is wider than `width` into several rows, at spaces where possible. Line breaks are escaped. */
export function wrapCells(rows: readonly (readonly string[])[], width: number): string[][] {
  const line = new RegExp(`\\S.{0,${width - 1}}(?!\\S)|\\S{${width}}`, "g");
  return rows.flatMap((row) => {
    const cells = row.map((cell) => onOneLine(cell).match(line) ?? []);
    const height = Math.max(...cells.map(({ length }) => length));
    return Array.from({ length: height }, (_, index) => cells.map((lines) => lines[index] ?? ""));
  });
}

/** A Markdown table of untrusted strings; the first row is the heading. */
export function markdownTable(rows: readonly (readonly string[])[]): string {
  const [heading = [], ...body] = rows.map((row) =>
    row.map((cell) => escapePipes(inertLine(cell))),
  );
  const lines = [heading, heading.map(() => "---"), ...body];
  return lines.map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}

/** A backslash before the `|` would cancel the escaping backslash. */
function escapePipes(cell: string): string {
  return cell.replaceAll(/\\(?=\\*\|)/g, "&#92;").replaceAll("|", "\\|");
}
