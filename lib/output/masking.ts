/**
 * Masks secrets in what a user's program has printed. Pulumi's own filter is not enough: it only finds a whole secret
 * within one message, and sees neither the state nor the output of our commands. Members mask their handlers' output
 * themselves, with docker/member/internal/masking. Both pass test/support/maskingCases.json.
 */
import { withoutColours } from "./printable.ts";

/**
 * Replaces secrets with `[secret]`, and removes colours, which may interrupt a secret. Mask before shortening,
 * escaping or indenting, because each of those changes a secret's spelling.
 *
 * @param mayBeCut whether the text may begin in the middle of a line, and thus of a secret. Default: false.
 */
export type Mask = (text: string, mayBeCut?: boolean) => string;

/** As in Pulumi. Shorter strings, such as the braces of a JSON secret, occur in any output. */
const minLength = 3;

/** A shorter end of a secret matches the start of too many ordinary lines. */
const minCutLength = 4;

type Range = [start: number, end: number];

export function maskOf(secrets: readonly string[]): Mask {
  const patterns = [...new Set(secrets.flatMap(patternsOf))];
  return (output, mayBeCut = false) => {
    const text = withoutColours(output);
    const ranges = patterns.flatMap((pattern) => [
      ...(mayBeCut ? cutOccurrence(text, pattern) : []),
      ...occurrences(text, pattern),
    ]);
    return replaceRanges(text, ranges);
  };
}

/** Each line on its own, since loggers prefix and indent lines. */
function patternsOf(secret: string): string[] {
  return withoutColours(secret)
    .split(/[\r\n]/)
    .map((line) => line.trim())
    .filter((line) => line.length >= minLength)
    .flatMap(spellingsOf);
}

/** A text as it is, as `echo $NAME` prints it, in a URL, and in the string literals of the usual loggers. */
function spellingsOf(text: string): string[] {
  const json = JSON.stringify(text).slice(1, -1);
  const escaped = (unit: string) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return [
    text,
    text.replaceAll(/[ \t]+/g, " "),
    encodeURIComponent(text.toWellFormed()),
    // As Go and Python encode a query string.
    encodeURIComponent(text.toWellFormed())
      .replaceAll(/[!'()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`)
      .replaceAll("%20", "+"),
    json,
    // Python's JSON is ASCII, and Go's is safe in HTML.
    json.replaceAll(/[^ -~]/g, escaped),
    json.replaceAll(/[<>&]/g, escaped),
    text.replaceAll(/[\\']/g, "\\$&"),
  ];
}

/** Overlapping occurrences form one range. */
function occurrences(text: string, pattern: string): Range[] {
  const ranges: Range[] = [];
  for (let at = text.indexOf(pattern); at >= 0; at = text.indexOf(pattern, at + 1)) {
    const last = ranges.at(-1);
    if (last !== undefined && at <= last[1]) last[1] = at + pattern.length;
    else ranges.push([at, at + pattern.length]);
  }
  return ranges;
}

/** The longest end of the pattern with which the text begins, if there is one. */
function cutOccurrence(text: string, pattern: string): Range[] {
  // A cut within a character leaves replacement characters.
  const start = /^\ufffd*/.exec(text)![0].length;
  for (let length = pattern.length - 1; length >= minCutLength; length--) {
    if (text.startsWith(pattern.slice(-length), start)) return [[0, start + length]];
  }
  return [];
}

/** Ranges that touch, or that only a line break separates, get one mark, so that a key does not fill a log's tail. */
function replaceRanges(text: string, ranges: readonly Range[]): string {
  let masked = "";
  let position = 0;
  for (const [start, end] of ranges.toSorted(([a], [b]) => a - b)) {
    const between = text.slice(position, start);
    if (masked === "" || !/^(\r?\n)?$/.test(between)) masked += `${between}[secret]`;
    position = Math.max(position, end);
  }
  return masked + text.slice(position);
}
