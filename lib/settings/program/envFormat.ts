/**
 * Docker Compose's format of env files: https://docs.docker.com/reference/compose-file/services/#env_file-format.
 *
 * `test/live/engine/data/envFormat.test.ts` compares this reader with Compose.
 */

export interface Assignment {
  readonly name: string;
  readonly line: number;
  /** The value as `expand` takes it, with `$$` for a literal `$`. Undefined if the line has only a name. */
  readonly template: string | undefined;
  readonly isInSingleQuotes: boolean;
}

/** The message names a line and never quotes it, because the file may have passwords. */
export class EnvFormatError extends Error {
  override readonly name = "EnvFormatError";
}

const blankOrComment = /\s+|#[^\n]*/y;

const exportPrefix = /export[^\S\n]+(?=[^\s=:])/y;

const assignment = /([^\s=:]+)[^\S\n]*[=:][^\S\n]*/y;

/** Compose ends a name at a colon. Here `Logging:Level=debug` keeps its name, as .NET expects. */
const assignmentWithColons = /([\w.-]+:[\w.:-]*\w)=[^\S\n]*/y;

const nameAlone = /[\p{L}\p{N}_.[\]-]+(?=[^\S\n]*(\n|$))/uy;

const restOfLine = /[^\n]*/y;

/** After a closing quote there may be a comment or another variable. */
const afterQuote = /(?=$|#|[^\S\n]*(\n|$)|[^\S\n]+(#|[^\s=:]+[^\S\n]*[=:]))/y;

/** @throws EnvFormatError */
export function parseEnvFile(content: string): Assignment[] {
  const scanner = new Scanner(content.replace(/^\uFEFF/, "").replaceAll(/\r\n?/g, "\n"));
  const assignments: Assignment[] = [];
  while (!scanner.isAtEnd) {
    if (scanner.take(blankOrComment)) continue;
    scanner.take(exportPrefix);
    const { line } = scanner;
    const [, assigned] = scanner.take(assignmentWithColons) ?? scanner.take(assignment) ?? [];
    const name =
      assigned ??
      scanner.take(nameAlone)?.[0] ??
      scanner.fail("must be NAME=value, a comment or empty");
    const isInSingleQuotes = scanner.take(/(?=')/y) !== undefined;
    const template = assigned === undefined ? undefined : readValue(scanner);
    if (`${name}${template ?? ""}`.includes("\0")) scanner.fail("must not have a NUL character");
    assignments.push({ name, line, template, isInSingleQuotes });
  }
  return assignments;
}

function readValue(scanner: Scanner): string {
  const [quote] = scanner.take(/["']/y) ?? [];
  if (quote === undefined) return scanner.take(restOfLine)![0].split(" #", 1)[0]!.trimEnd();
  const text = scanner.takeQuoted(quote) ?? scanner.fail(`must close its quote ${quote}`);
  if (!scanner.take(afterQuote)) {
    scanner.fail(`must end at its closing quote; write a quote inside a value as \\${quote}`);
  }
  return quote === "'" ? text.replaceAll("\\'", "'").replaceAll("$", "$$$$") : unescape(text);
}

const escapes: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
  '"': '"',
  $: "$$",
  "\\": "\\",
};

function unescape(text: string): string {
  return text.replaceAll(/\\(?:0(\d{0,3})|(.))/g, (whole, digits?: string, letter?: string) => {
    if (digits === undefined) return escapes[letter!] ?? whole;
    // Compose drops the zero of an octal escape that is incomplete or too large.
    return /^[0-3][0-7]{2}$/.test(digits)
      ? String.fromCharCode(parseInt(digits, 8))
      : `\\${digits}`;
  });
}

class Scanner {
  readonly #text: string;
  #position = 0;
  line = 1;

  constructor(text: string) {
    this.#text = text;
  }

  get isAtEnd(): boolean {
    return this.#position === this.#text.length;
  }

  /** Advances over a sticky pattern if it matches here. */
  take(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = this.#position;
    const match = pattern.exec(this.#text);
    if (match !== null) this.#advanceTo(pattern.lastIndex);
    return match ?? undefined;
  }

  /** Advances over the next quote that no backslash escapes, and returns what precedes it. */
  takeQuoted(quote: string): string | undefined {
    const start = this.#position;
    for (let end = start; end < this.#text.length; end += this.#text[end] === "\\" ? 2 : 1) {
      if (this.#text[end] !== quote) continue;
      this.#advanceTo(end + 1);
      return this.#text.slice(start, end);
    }
    return undefined;
  }

  fail(requirement: string): never {
    throw new EnvFormatError(`line ${this.line} ${requirement}`);
  }

  #advanceTo(position: number): void {
    for (; this.#position < position; this.#position++) {
      if (this.#text[this.#position] === "\n") this.line++;
    }
  }
}
