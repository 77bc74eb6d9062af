/** Collects what is private in a Compose project as the stack's secrets: passwords, and what its files do not have. */
import { basename } from "node:path/posix";
import type { Literals, PrivateSpan } from "./literals.ts";
import type { ComposeService } from "./model.ts";
import { isNamedSecret } from "../../settings/program/secretNames.ts";
import { passwordSpans, passwordSpansInCommand } from "./passwords.ts";
import { type Span, spansOfWords } from "./shellWords.ts";

/** The variables whose values name something, such as a user or a database. */
const identifierName = /(user|login|name|db|database|host|schema|module|app|env|project)$/i;

/** What precedes the name of a user, a database, a host or a module in a command. */
const beforeIdentifier = /(\s-[UudhA]|--(user|username|dbname|database|host|app|name))[ =]?$/;

const passwordName = /pass|pwd/i;

export class Secrets {
  /** The values by their names in the setting `secrets`. */
  readonly values = new Map<string, string>();
  /** The passwords that are also recognized where nothing around them says so. */
  readonly #known: readonly string[];
  /** The values that one service has in two secret variables, such as the passwords of root and of a user. */
  readonly #ambiguous: ReadonlySet<string>;
  /** The names of Compose's own secrets, which apps find by their file names. */
  readonly #reserved: ReadonlySet<string>;
  /** The names of the secrets, by what they were added for. */
  readonly #added = new Map<string, string>();
  /** The private parts of the words that Compose has made. Other words are an image's, or the import's. */
  readonly #private = new Map<string, readonly PrivateSpan[]>();

  constructor(services: Readonly<Record<string, ComposeService>>, literals: Literals) {
    const all = Object.values(services);
    const variables = all.flatMap(variablesOf);
    const args = all.flatMap(({ build }) => Object.entries(build?.args ?? {}));
    for (const [name, value] of [...variables, ...args]) {
      if (value !== null && !literals.isHarmless(value))
        this.#private.set(`${name}=${value}`, literals.privateSpans(`${name}=${value}`));
    }
    for (const word of all.flatMap(commandsOf).flat())
      this.#private.set(word, literals.privateSpans(word));
    // The words after `CMD-SHELL` become one script.
    for (const script of all.map(({ healthcheck }) => healthcheck?.test?.slice(1) ?? []))
      this.#private.set(script.join(" "), this.#privateSpans(script));
    const slices = (text: string, spans: readonly Span[]) =>
      spans.map(({ start, end }) => text.slice(start, end));
    const passwords = [
      ...variables.flatMap(([name, value]) =>
        isNamedSecret(name, value) ? value : slices(value, passwordSpans(value)),
      ),
      ...all
        .flatMap(commandsOf)
        .flatMap((words) => slices(words.join(" "), passwordSpansInCommand(words))),
    ];
    // Example files often use the name of a user, a service or an image as the password. That name is no secret.
    const identifiers = [
      ...Object.keys(services),
      ...all.flatMap(({ image = "" }) => image.split(/[/:]/)),
      ...variables.flatMap(([name, value]) => (identifierName.test(name) ? value : [])),
    ];
    this.#known = [...new Set(passwords)].filter(
      (password) => password.length >= 4 && !identifiers.includes(password),
    );
    this.#ambiguous = new Set(
      all.flatMap((service) =>
        variablesOf(service)
          .flatMap(([name, value]) => (isNamedSecret(name, value) ? value : []))
          .filter((value, index, values) => values.indexOf(value) !== index),
      ),
    );
    const references = all.flatMap(({ secrets = [], build }) => [
      ...secrets,
      ...(build?.secrets ?? []),
    ]);
    this.#reserved = new Set(references.map(({ source, target = source }) => basename(target)));
  }

  /** Whether a variable or a build argument is a password, or contains one. */
  hasPassword(name: string, value: string): boolean {
    const spans = [...passwordSpans(value), ...this.#knownSpans(value)];
    return isNamedSecret(name, value) || spans.length > 0;
  }

  /** Whether a variable or a build argument has anything that the Compose files do not have. */
  isPrivate(name: string, value: string): boolean {
    return this.#privateSpans([`${name}=${value}`]).length > 0;
  }

  /** The variable that has filled a value into a command; undefined if that is unknown. */
  originOf(value: string): string | undefined {
    const spans = [...this.#private].flatMap(([word, spans]) =>
      spans.filter(({ start, end }) => word.slice(start, end) === value),
    );
    return spans.find(({ variable }) => variable !== undefined)?.variable;
  }

  /** The passwords and private parts in the words of a command joined by spaces, in order and without overlaps. */
  spansIn(words: readonly string[]): Span[] {
    const text = words.join(" ");
    const known = spansOfWords(words).flatMap(({ start, end }) =>
      this.#knownSpans(text.slice(start, end), text.slice(0, start)),
    );
    const merged: Span[] = [];
    for (const span of [
      ...passwordSpansInCommand(words),
      ...known,
      ...this.#privateSpans(words),
    ].sort((a, b) => a.start - b.start)) {
      const previous = merged.at(-1);
      if (previous === undefined || previous.end <= span.start) merged.push(span);
      else merged[merged.length - 1] = { ...previous, end: Math.max(previous.end, span.end) };
    }
    return merged;
  }

  #privateSpans(words: readonly string[]): PrivateSpan[] {
    return spansOfWords(words).flatMap(({ start: offset }, index) =>
      (this.#private.get(words[index]!) ?? []).map((span) => ({
        ...span,
        start: offset + span.start,
        end: offset + span.end,
      })),
    );
  }

  /** @param before the text that precedes this one. The spans count it too. */
  #knownSpans(text: string, before = ""): Span[] {
    return this.#known.flatMap((password) => {
      const escaped = password.replaceAll(/[^\w\s]/g, "\\$&");
      // A short password or a plain word may be part of a longer name by chance.
      const isDistinct = password.length >= 8 && !/^([a-z_-]+|\d+)$/.test(password);
      const pattern = isDistinct ? escaped : String.raw`(?<![\w./:@-])${escaped}(?![\w./:-])`;
      return [...text.matchAll(new RegExp(pattern, "g"))]
        .filter(({ index }) => isDistinct || !beforeIdentifier.test(before + text.slice(0, index)))
        .map(({ index }) => before.length + index)
        .map((start) => ({ start, end: start + password.length }));
    });
  }

  /**
   * Returns the name of the secret for a variable. A server's password and its clients' copies share a secret, so that they
   * change together. Other values may be equal by chance, and share one only under the same name.
   */
  add(variable: string, value: string): string {
    const isPassword = passwordName.test(variable) && !this.#ambiguous.has(value);
    const purpose = JSON.stringify([isPassword || variable, value]);
    const existing = this.#added.get(purpose);
    if (existing !== undefined) return existing;
    const base = variable.toLowerCase().replaceAll(/[^\w-]/g, "_");
    let name = base;
    for (let count = 2; this.values.has(name) || this.#reserved.has(name); count++)
      name = `${base}_${count}`;
    this.values.set(name, value);
    this.#added.set(purpose, name);
    return name;
  }
}

function variablesOf({ environment = {} }: ComposeService): [string, string][] {
  return Object.entries(environment).map(([name, value]) => [name, value ?? ""]);
}

function commandsOf({ entrypoint, command, healthcheck }: ComposeService): (readonly string[])[] {
  return [[...(entrypoint ?? []), ...(command ?? [])], healthcheck?.test ?? []];
}
