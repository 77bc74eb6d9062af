/** Reads and writes commands for a POSIX shell. */
import { shellQuote } from "../../system/shellQuote.ts";

/** A part of a text. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/** Quotes a word only if it needs that. */
export function shellWord(word: string): string {
  return /^[\w./:=-]+$/.test(word) ? word : shellQuote(word);
}

/**
 * A command line that passes exactly these words, with variables in place of some parts.
 *
 * @param hidden parts of the words joined by spaces, in order, each within one word.
 * @param variableFor returns the name of the variable that has a part's value.
 */
export function commandLine(
  words: readonly string[],
  hidden: readonly Span[],
  variableFor: (value: string) => string,
): string {
  const text = words.join(" ");
  const literal = (start: number, end: number) =>
    start < end ? shellWord(text.slice(start, end)) : "";
  return spansOfWords(words)
    .map((word) => {
      let [line, position] = ["", word.start];
      for (const { start, end } of hidden.filter((span) => contains(word, span))) {
        line += `${literal(position, start)}"\${${variableFor(text.slice(start, end))}}"`;
        position = end;
      }
      return line + literal(position, word.end) || "''";
    })
    .join(" ");
}

/** The words of a command line without their quotes. Nothing is expanded. */
export function splitWords(line: string): string[] {
  const unquote = (_: string, single?: string, double?: string, escaped?: string) =>
    single ?? escaped ?? double!.replaceAll(/\\(.)/gs, "$1");
  const words = line.match(/(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s'"\\;&|<>])+/gs) ?? [];
  return words.map((word) => word.replaceAll(/'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)/gs, unquote));
}

/** Where each word is once the words are joined by spaces. */
export function spansOfWords(words: readonly string[]): Span[] {
  let end = -1;
  return words.map(({ length }) => ({ start: end + 1, end: (end += 1 + length) }));
}

function contains(outer: Span, inner: Span): boolean {
  return outer.start <= inner.start && inner.end <= outer.end;
}
