/**
 * Tells what is written in the Compose files from what Compose has filled in, from `.env`, an `env_file` or the shell.
 * Whatever is not found in the files is private, so a file that cannot be read leaks nothing.
 */
import { isMap } from "../../system/json.ts";
import { type Span, splitWords } from "./shellWords.ts";

export interface PrivateSpan extends Span {
  /** The variable that has filled it in; undefined if that is unknown. */
  readonly variable?: string | undefined;
}

/** `$NAME`, or `${NAME}` with a default that may have references itself. */
const reference = /(\$[a-zA-Z_]\w*|\$\{(?:[^{}]|\{[^{}]*\})*\})/;

/** Too short for a password, a quantity, a version, or a word that every site has. */
const harmless =
  /^(\w{0,4}|v?\d{1,5}(\.\d{1,3}){0,2}([kmg]i?b?|m?s|[hd])?|false|debug|warning|error|production|development|staging|localhost|127\.0\.0\.1|0\.0\.0\.0)$/i;

export class Literals {
  readonly #texts = new Set<string>();
  /** The texts with references. The parts at odd indexes are the references. */
  readonly #templates: (readonly string[])[] = [];
  readonly #harmless: ReadonlySet<string>;

  /** @param documents the parsed Compose files. */
  constructor(documents: readonly unknown[], services: readonly string[]) {
    for (const text of new Set(textsIn(documents))) {
      const parts = partsOf(text);
      if (parts.length === 1) this.#texts.add(parts[0]!);
      else this.#templates.push(parts);
    }
    this.#harmless = new Set([...services, ...Intl.supportedValuesOf("timeZone")]);
  }

  /** @param text a word of a command, or `NAME=value`. */
  isWritten(text: string): boolean {
    return this.#texts.has(text);
  }

  isHarmless(value: string): boolean {
    return harmless.test(value) || this.#harmless.has(value);
  }

  /** @param text a word of a command, or `NAME=value`. */
  privateSpans(text: string): PrivateSpan[] {
    if (this.isWritten(text) || this.isHarmless(text)) return [];
    const size = (spans: readonly Span[]) =>
      spans.reduce((sum, { start, end }) => sum + end - start, 0);
    const readings = this.#templates
      .map((parts) => filledIn(text, parts))
      .filter((spans) => spans !== undefined)
      .map((spans) => spans.filter(({ start, end }) => !this.isHarmless(text.slice(start, end))));
    return [...readings, [{ start: 0, end: text.length }]].sort((a, b) => size(a) - size(b))[0]!;
  }
}

/** The names of the variables that are referred to anywhere in a value. */
export function referencesIn(value: unknown): string[] {
  const references = textsIn(value).flatMap((text) => partsOf(text).filter((_, i) => i % 2 === 1));
  return [...new Set(references.join("").match(/(?<=\$\{?)\w+/g))];
}

/** Each scalar, the words that it has as a command, and each entry of a map as `KEY=value`. */
function textsIn(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(textsIn);
  if (!isMap(value)) return [String(value), ...splitWords(String(value))];
  return Object.entries(value).flatMap(([key, inner]) =>
    typeof inner === "object"
      ? textsIn(inner)
      : [`${key}=${textsIn(inner)[0]!}`, ...textsIn(inner)],
  );
}

/** `$$` is a dollar sign, and no reference. */
function partsOf(text: string): string[] {
  const parts = text.replaceAll("$$", "\0").split(reference);
  return parts.map((part) => part.replaceAll("\0", "$"));
}

/** Where a text has the values of a template's references, except for their defaults. Undefined if it is another text. */
function filledIn(text: string, parts: readonly string[]): PrivateSpan[] | undefined {
  if (!text.startsWith(parts[0]!) || !text.endsWith(parts.at(-1)!)) return undefined;
  const spans: PrivateSpan[] = [];
  for (let index = 1, start = parts[0]!.length; index < parts.length; index += 2) {
    const [written, next] = [parts[index]!, parts[index + 1]!];
    const end = index + 2 === parts.length ? text.length - next.length : text.indexOf(next, start);
    if (end < start) return undefined;
    const [, variable, fallback] = /(\w+)(?::?[-+](.*)\}$)?/s.exec(written) ?? [];
    if (text.slice(start, end) !== fallback) spans.push({ start, end, variable });
    start = end + next.length;
  }
  return spans;
}
