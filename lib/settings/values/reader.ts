import { isMap, isNestedTooDeeply, nestingError, parseJson } from "../../system/json.ts";
import { similarName } from "../../output/spelling.ts";

/** The allowed values of a string, and its parser. */
export interface Form<T> {
  /** Completes the sentence "The setting must be". */
  readonly allowed: string;
  /** Adds an explanation to the error for a specific value. Default: none. */
  readonly refusal?: (text: string) => string | undefined;
  /** Returns undefined if the value is invalid. */
  readonly parse: (text: string) => T | undefined;
}

/** Receives a validation error: a sentence that begins with the setting's key. */
export type Report = (error: string) => void;

/** A parser that returns strings that match the pattern unchanged. */
export function matching(pattern: RegExp): Form<string>["parse"] {
  return (text) => (pattern.test(text) ? text : undefined);
}

/** Reads configured values, and collects an error for each invalid value. */
export class SettingsReader {
  readonly errors: string[] = [];
  readonly values: Readonly<Record<string, unknown>>;
  readonly prefix: string;
  readonly #reportToParent: Report | undefined;

  /**
   * @param prefix precedes each key in error messages.
   * @param reportToParent also receives each error.
   */
  constructor(values: Readonly<Record<string, unknown>>, prefix = "", reportToParent?: Report) {
    this.values = values;
    this.prefix = prefix;
    this.#reportToParent = reportToParent;
  }

  readonly report: Report = (error) => {
    this.errors.push(error);
    this.#reportToParent?.(error);
  };

  /** A value as a string; undefined if it is not set. */
  textOf(key: string): string | undefined {
    const value = this.values[key];
    // Pulumi requires a default for every declared key; an empty string means no value.
    return value === undefined || value === "" ? undefined : asText(value);
  }

  read<T>(key: string, fallback: T, { allowed, refusal, parse }: Form<T>): T {
    const isEmpty = this.values[key] === "" && fallback !== undefined;
    const text = isEmpty ? "" : this.textOf(key);
    if (text === undefined) return fallback;
    const parsed = parse(text);
    if (parsed === undefined) this.refuse(key, text, allowed, refusal?.(text));
    return parsed ?? fallback;
  }

  /** Reads a setting without a default; undefined if it is missing or invalid. */
  readRequired<T>(key: string, form: Form<T>): T | undefined {
    // YAML parses a key without a value as null.
    if ((this.values[key] ?? "") !== "") return this.read<T | undefined>(key, undefined, form);
    this.report(`${this.prefix}${key} must be ${form.allowed}, but is not set`);
    return undefined;
  }

  refuse(key: string, value: unknown, allowed: string, explanation?: string): void {
    const error = `${this.prefix}${key} must be ${allowed}, but is ${quote(asText(value))}`;
    this.report(explanation ? `${error}; ${explanation}` : error);
  }

  readMap(key: string): Readonly<Record<string, unknown>> {
    return this.within(key).values;
  }

  /** A reader for a nested map. If the value is not a map, the returned reader has that error. */
  within(key: string, allowed = "a map"): SettingsReader {
    const { [key]: given = {} } = this.values;
    const value = parseJson(asText(given));
    const name = `${this.prefix}${key}`;
    const isTooDeep = isNestedTooDeeply(value);
    const values = isMap(value) && !isTooDeep ? value : {};
    const nested = new SettingsReader(values, `${name}.`, this.report);
    if (isTooDeep) nested.report(nestingError(name));
    else if (!isMap(value))
      nested.report(`${name} must be ${allowed}, but is ${quote(asText(given))}`);
    return nested;
  }

  readList(key: string): readonly unknown[] {
    const parse = (text: string) => {
      const value = parseJson(text);
      return Array.isArray(value) ? (value as readonly unknown[]) : undefined;
    };
    const list = this.read(key, [], { allowed: "a list", parse });
    if (!isNestedTooDeeply(list)) return list;
    this.report(nestingError(`${this.prefix}${key}`));
    return [];
  }

  /** A reader for each map in a list. `names` lists the expected keys for the error message. */
  withinEach(key: string, names: string): SettingsReader[] {
    return this.readList(key).flatMap((value, index) => {
      const item = `${key}[${index}]`;
      if (isMap(value)) return new SettingsReader(value, `${this.prefix}${item}.`, this.report);
      this.refuse(item, value, `a map with ${names}`);
      return [];
    });
  }

  /** Reads a list of strings, and reports each invalid item separately. */
  readEach<T>(key: string, allowed: string, parse: Form<T>["parse"]): T[] {
    return this.readList(key).flatMap((value, index) => {
      const parsed = parse(asText(value));
      if (parsed === undefined) this.refuse(`${key}[${index}]`, value, allowed);
      return parsed ?? [];
    });
  }

  /**
   * Reports each key that is not a setting.
   *
   * @param adviceFor what to write instead of a key. Default: a setting with a similar name.
   * @param otherwise the advice for any other key.
   */
  refuseOthers(
    settings: readonly string[],
    adviceFor?: (key: string) => string | undefined,
    otherwise = `the settings are ${settings.join(", ")}`,
  ): void {
    for (const key of Object.keys(this.values)) {
      if (settings.includes(key)) continue;
      const similar = similarName(key, settings);
      const advice = adviceFor?.(key) ?? (similar ? `did you mean ${similar}?` : otherwise);
      this.report(`${this.prefix}${key} is not a setting; ${advice}`);
    }
  }
}

export function asText(value: unknown): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}

/** Formats a value for an error message: strings in quotes, other values as JSON. */
export function quote(value: unknown): string {
  const text = asText(value);
  const shown = text.length > 100 ? `${text.slice(0, 100)}…` : text;
  return typeof value === "string" ? JSON.stringify(shown) : shown;
}
