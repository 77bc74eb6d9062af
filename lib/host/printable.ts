/**
 * Makes untrusted text safe to print: members choose their names and tags, and apps their responses and logs. Unicode
 * properties, which Node.js keeps up to date, identify the characters that control a terminal or are invisible.
 */
import { stripVTControlCharacters } from "node:util";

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

/** Indents the tail of a log or of a command's output, so that no line looks like one of this project's messages. */
export function quoted(log: string): string {
  return printable(stripVTControlCharacters(log)).replaceAll(/^/gm, "  ");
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

/** Prints a message that is not part of the result to standard error. */
export function printNote(text: string): void {
  console.error(printable(text));
}
