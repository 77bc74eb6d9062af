/**
 * Docker Compose's format of env files: https://docs.docker.com/reference/compose-file/services/#env_file-format.
 *
 * Unlike Compose, this reader expands nothing and never reads the shell's variables, so a file means the same on every
 * machine. `test/live/engine/data/envFormat.test.ts` compares everything else with Compose.
 */

export interface EnvFile {
  /** Of two variables with the same name, the later one counts. */
  readonly variables: ReadonlyMap<string, string>;
  /** The variables whose value Compose would expand. */
  readonly unexpanded: readonly string[];
  /** Whether a line has a name without a value, which Compose would take from the shell. */
  readonly hasNameAlone: boolean;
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

const reference = /\$[${a-zA-Z_]/;

/** @throws EnvFormatError */
export function parseEnvFile(content: string): EnvFile {
  const scanner = new Scanner(content.replace(/^\uFEFF/, "").replaceAll(/\r\n?/g, "\n"));
  const variables = new Map<string, string>();
  const unexpanded = new Set<string>();
  let hasNameAlone = false;
  while (!scanner.isAtEnd) {
    if (scanner.take(blankOrComment)) continue;
    scanner.take(exportPrefix);
    const [, name] = scanner.take(assignmentWithColons) ?? scanner.take(assignment) ?? [];
    if (name === undefined) {
      if (!scanner.take(nameAlone)) scanner.fail("must be NAME=value, a comment or empty");
      hasNameAlone = true;
      continue;
    }
    const { value, hasReference } = readValue(scanner);
    if (`${name}${value}`.includes("\0")) scanner.fail("must not have a NUL character");
    variables.set(name, value);
    if (hasReference) unexpanded.add(name);
  }
  return { variables, unexpanded: [...unexpanded], hasNameAlone };
}

function readValue(scanner: Scanner): { value: string; hasReference: boolean } {
  const [quote] = scanner.take(/["']/y) ?? [];
  if (quote === undefined) {
    const value = scanner.take(restOfLine)![0].split(" #", 1)[0]!.trimEnd();
    return { value, hasReference: reference.test(value) };
  }
  const text = scanner.takeQuoted(quote) ?? scanner.fail(`must close its quote ${quote}`);
  if (!scanner.take(afterQuote)) {
    scanner.fail(`must end at its closing quote; write a quote inside a value as \\${quote}`);
  }
  if (quote === "'") return { value: text.replaceAll("\\'", "'"), hasReference: false };
  return { value: unescape(text), hasReference: reference.test(text.replaceAll(/\\./gs, "\\")) };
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
  $: "$",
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
    if (match !== null) this.#position = pattern.lastIndex;
    return match ?? undefined;
  }

  /** Advances over the next quote that no backslash escapes, and returns what precedes it. */
  takeQuoted(quote: string): string | undefined {
    const start = this.#position;
    for (let end = start; end < this.#text.length; end += this.#text[end] === "\\" ? 2 : 1) {
      if (this.#text[end] !== quote) continue;
      this.#position = end + 1;
      return this.#text.slice(start, end);
    }
    return undefined;
  }

  fail(requirement: string): never {
    const line = this.#text.slice(0, this.#position).split("\n").length;
    throw new EnvFormatError(`line ${line} ${requirement}`);
  }
}
