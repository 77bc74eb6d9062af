/**
 * Makes untrusted text safe to print: members choose their names and tags, and apps their responses and logs. Unicode
 * properties, which Node.js keeps up to date, identify the characters that control a terminal or are invisible.
 */

/** Control characters except tabs and newlines, bidirectional controls, Unicode line breaks and lone surrogates. */
const controlCharacters = /(?![\n\t])\p{Cc}|\p{Bidi_Control}|\p{Zl}|\p{Zp}|\p{Cs}/gu;

/** Characters that could end a line or a column, or are invisible and could make two names look the same. */
const misleadingCharacters = /(?! )\p{Z}|\p{C}|\p{Default_Ignorable_Code_Point}/gu;

/** Escapes control characters in multi-line text. The escapes are valid in JSON strings, so JSON keeps its meaning. */
export function printable(text: string): string {
  return text.replaceAll("\r\n", "\n").replaceAll(controlCharacters, escapeCharacter);
}

/** Escapes a name, value or sentence so that it stays on one line. */
export function onOneLine(text: string): string {
  return text.replaceAll(misleadingCharacters, escapeCharacter);
}

/**
 * Sequences that select a colour, which GNU tools follow with "erase to the end of the line". Other sequences are
 * escaped instead: removing them, as `util.stripVTControlCharacters` does, joins words and takes letters with it.
 */
const colours = /\u001b\[[\d;:]*m(\u001b\[K)?/g;

export function withoutColours(text: string): string {
  return text.replaceAll(colours, "");
}

/** How many characters of a line are quoted, and how many bytes of all lines. */
const [maxLineLength, maxQuoteSize] = [1000, 8192];

/**
 * Shortens and indents the tail of a log or of a command's output, so that no line looks like one of this project's
 * messages. Mask secrets first; see masking.ts.
 */
export function quoted(log: string): string {
  const lines: string[] = [];
  let size = 0;
  for (const line of withoutColours(log).split(/\r?\n/).toReversed()) {
    const shown = `  ${printable(shortened(line, maxLineLength))}`;
    size += Buffer.byteLength(shown) + 1;
    if (size > maxQuoteSize) break;
    lines.unshift(shown);
  }
  return lines.join("\n");
}

/** Keeps `length` characters from both ends: a message begins with its subject, and a progress bar ends with its result. */
export function shortened(text: string, length: number): string {
  const omitted = text.length - length;
  if (omitted <= 0) return text;
  const half = Math.floor(length / 2);
  return `${text.slice(0, half)} [${omitted} characters omitted] ${text.slice(half + omitted)}`;
}

function escapeCharacter(character: string): string {
  const short = { "\n": "\\n", "\r": "\\r", "\t": "\\t" }[character];
  const hex = (unit: string) => unit.charCodeAt(0).toString(16).padStart(4, "0");
  return short ?? character.replaceAll(/[^]/g, (unit) => `\\u${hex(unit)}`);
}

// All output of the commands goes through these functions, whatever its source.

export function print(text: string): void {
  console.log(printable(text));
}

/** A table cell that reports a failure, or the end of the headline of `status`. */
const failures = /(?<= {2})(member-)?failed(?= {2}|, |$)|(?<= is )unhealthy(?=\.$)/gm;

/** Like {@link print}, with failures in red if a terminal shows them. Source: https://no-color.org */
export function printHighlighted(text: string): void {
  const { NO_COLOR, TERM } = process.env;
  if (!process.stdout.isTTY || NO_COLOR || TERM === "dumb") print(text);
  else console.log(printable(text).replaceAll(failures, "\u001b[31m$&\u001b[39m"));
}

/** Prints a message that is not part of the result to standard error. */
export function printNote(text: string): void {
  console.error(printable(text));
}
