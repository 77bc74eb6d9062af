import { isMap, parseJson } from "../../host/json.ts";

/** What a text may be, and how it is read. */
export interface Form<T> {
  readonly allowed: string;
  /** Adds an explanation to the fault of a particular text. Default: none. */
  readonly refusal?: (text: string) => string | undefined;
  /** Returns undefined if the text is not allowed. */
  readonly parse: (text: string) => T | undefined;
}

/** Receives a fault: a sentence that begins with the setting. */
export type Report = (fault: string) => void;

/** Reads the texts that a pattern describes, as they are. */
export function matching(pattern: RegExp): Form<string>["parse"] {
  return (text) => (pattern.test(text) ? text : undefined);
}

/** Reads configured values, and collects a fault for each one that is not allowed. */
export class SettingsReader {
  readonly faults: string[] = [];
  readonly values: Readonly<Record<string, unknown>>;
  readonly prefix: string;
  readonly #outer: Report | undefined;

  /**
   * @param prefix precedes each key in a fault.
   * @param outer gets the faults as well.
   */
  constructor(values: Readonly<Record<string, unknown>>, prefix = "", outer?: Report) {
    this.values = values;
    this.prefix = prefix;
    this.#outer = outer;
  }

  readonly report: Report = (fault) => {
    this.faults.push(fault);
    this.#outer?.(fault);
  };

  /** A value as text; undefined if it is not set. */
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
    if (parsed === undefined) {
      this.refuse(key, text, [allowed, refusal?.(text)].filter(Boolean).join("; "));
    }
    return parsed ?? fallback;
  }

  /** Reads what has no default; undefined if it has a fault. */
  readRequired<T>(key: string, form: Form<T>): T | undefined {
    // YAML makes null of a key without a value.
    if ((this.values[key] ?? "") !== "") return this.read<T | undefined>(key, undefined, form);
    this.report(`${this.prefix}${key} is not set, allowed is ${form.allowed}`);
    return undefined;
  }

  refuse(key: string, value: unknown, allowed: string): void {
    this.report(`${this.prefix}${key} is ${quote(asText(value))}, allowed is ${allowed}`);
  }

  readMap(key: string): Readonly<Record<string, unknown>> {
    return this.within(key).values;
  }

  /** The settings in a map. If it is none, that is one of their faults. */
  within(key: string, allowed = "a map"): SettingsReader {
    const { [key]: given = {} } = this.values;
    const value = parseJson(asText(given));
    const name = `${this.prefix}${key}`;
    const own = new SettingsReader(isMap(value) ? value : {}, `${name}.`, this.report);
    if (!isMap(value)) own.report(`${name} is ${quote(asText(given))}, allowed is ${allowed}`);
    return own;
  }

  readList(key: string): readonly unknown[] {
    const parse = (text: string) => {
      const value = parseJson(text);
      return Array.isArray(value) ? (value as readonly unknown[]) : undefined;
    };
    return this.read(key, [], { allowed: "a list", parse });
  }

  /** The settings in each map of a list, with their names for a fault. */
  withinEach(key: string, names: string): SettingsReader[] {
    return this.readList(key).flatMap((value, index) => {
      const item = `${key}[${index}]`;
      if (isMap(value)) return new SettingsReader(value, `${this.prefix}${item}.`, this.report);
      this.refuse(item, value, `a map with ${names}`);
      return [];
    });
  }

  /** Reads a list of strings, and refuses each by itself. */
  readEach<T>(key: string, allowed: string, parse: Form<T>["parse"]): T[] {
    return this.readList(key).flatMap((value, index) => {
      const parsed = parse(asText(value));
      if (parsed === undefined) this.refuse(`${key}[${index}]`, value, allowed);
      return parsed ?? [];
    });
  }

  /** Reports each key that is not a setting, with the list of settings. */
  refuseOthers(settings: readonly string[]): void {
    for (const key of Object.keys(this.values)) {
      if (settings.includes(key)) continue;
      this.report(`${this.prefix}${key} is not a setting; the settings are ${settings.join(", ")}`);
    }
  }
}

function asText(value: unknown): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}

/** A value as shown in a fault: a text in quotes, and anything else as it is written. */
export function quote(value: unknown): string {
  const text = asText(value);
  const shown = text.length > 100 ? `${text.slice(0, 100)}…` : text;
  return typeof value === "string" ? JSON.stringify(shown) : shown;
}
