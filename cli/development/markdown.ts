/** Writes the generated parts of the manual. */

/** Replaces the section of a document between two markers. The first marker names the section. */
export function withParagraphs(text: string, part: string, paragraphs: readonly string[]): string {
  const begin = `<!-- ${part}: made by \`npm run generate\` -->`;
  const from = text.indexOf(begin);
  const to = text.indexOf("<!-- end", from);
  if (from < 0 || to < 0) throw new Error(`The document has no ${begin} and <!-- end`);
  return [text.slice(0, from) + begin, ...paragraphs, text.slice(to)].join("\n\n");
}

export function code(text: string): string {
  return `\`${text}\``;
}

/** For trusted text. `markdownTable` would put invisible characters into values that readers copy, such as `@daily`. */
export function tableOf(columns: readonly string[], rows: readonly string[][]): string {
  const lines = [columns, columns.map(() => "---"), ...rows];
  return lines.map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}
