/** The kinds of settings: how their values are read and described. */
import { noEffect } from "./effects.ts";
import { type Form, matching, type SettingsReader } from "./reader.ts";
import type { Shared } from "./sharing.ts";

/** The definition of a setting. Its key is that of its entry in the table. */
export interface Setting<T> extends Shared {
  /** The type of the value. Pulumi passes maps and lists as JSON. */
  readonly type: "string" | "object" | "array";
  /**
   * The TypeScript type of the matching `SerfCluster` argument. Map types begin with `Serf` and are declared in
   * cli/development/argumentTypes.ts. Default: not an argument; lib/settings/arguments.ts gives the reason.
   */
  readonly argument?: string;
  /** The purpose of the setting, as the beginning of a sentence. */
  readonly description: string;
  /** The allowed values, as the rest of that sentence. */
  readonly allowed: string;
  /** The default as written in a stack's configuration; empty if nothing is set. */
  readonly default: string;
  /** The meaning of the default. Default: the default itself. */
  readonly meaning?: string;
  /** The effect of a change on a running cluster. */
  readonly change: string;
  /** Reads the value. An invalid value is reported to the reader, and the default is returned. */
  readonly read: (reader: SettingsReader, key: string) => T;
}

/** The argument type of a string map. Both the map and its values may be Pulumi outputs. */
export const inputMap = "pulumi.Input<Readonly<Record<string, pulumi.Input<string>>>>";

/** The documentation and sharing of a setting of any kind. By default a change has no effect on a running cluster. */
export type Described = Shared &
  Pick<Setting<unknown>, "description" | "meaning"> &
  Partial<Pick<Setting<unknown>, "argument" | "change">>;

export function text<T>(setting: Described & Form<T> & { default: string }): Setting<T> {
  return {
    argument: "string",
    change: noEffect,
    ...setting,
    type: "string",
    read: (reader, key) => reader.read(key, setting.parse(setting.default)!, setting),
  };
}

export function optionalText<T>(setting: Described & Form<T>): Setting<T | undefined> {
  return {
    ...text({ ...setting, default: "" }),
    read: (reader, key) => reader.read<T | undefined>(key, undefined, setting),
  };
}

export function integer(
  bounds: readonly [min: number, max: number],
  setting: Described & { default: string },
): Setting<number> {
  return text({ ...setting, ...wholeNumber(...bounds) });
}

export function wholeNumber(min: number, max: number) {
  return {
    argument: "number",
    allowed: `a whole number from ${min} to ${max}`,
    parse: (received: string) => {
      const value = /^-?\d+$/.test(received) ? Number(received) : NaN;
      return value >= min && value <= max ? value : undefined;
    },
  };
}

export const baseImage = {
  parse: matching(/^[a-z0-9][\w./:@-]*$/),
  meaning: "the pinned image",
  change: "all containers that use the image are replaced",
};

export const truth = {
  allowed: "true or false",
  parse: (received: string) => [true, false].find((value) => String(value) === received),
};

export function flag(fallback: boolean, setting: Described): Setting<boolean> {
  return text({ ...setting, ...truth, default: String(fallback), argument: "boolean" });
}

/** An enumeration whose default is the first value. `reasons` explains why specific other values are rejected. */
export function oneOf<T extends string>(
  allowed: readonly [T, ...T[]],
  setting: Described,
  reasons: Readonly<Record<string, string>> = {},
): Setting<T> {
  return text({
    ...setting,
    default: allowed[0],
    argument: allowed.map((value) => JSON.stringify(value)).join(" | "),
    allowed: `one of ${allowed.join(", ")}`,
    refusal: (received) => (Object.hasOwn(reasons, received) ? reasons[received] : undefined),
    parse: (received) => allowed.find((value) => value === received),
  });
}

/** A map or a list, which Pulumi stores as JSON. */
export function json<T>(
  type: "object" | "array",
  setting: Described & Pick<Setting<T>, "allowed" | "argument" | "read">,
): Setting<T> {
  return { change: noEffect, ...setting, type, default: type === "object" ? "{}" : "[]" };
}

type Table = Readonly<Record<string, Setting<unknown>>>;

export type Values<T extends Table> = { readonly [Key in keyof T]: ReturnType<T[Key]["read"]> };

/** Reads the value of each of a table's settings. */
export function readAll<T extends Table>(table: T, reader: SettingsReader): Values<T> {
  const values = Object.entries(table).map(([key, setting]) => [key, setting.read(reader, key)]);
  return Object.fromEntries(values) as Values<T>;
}

/** Reads only the settings of a table that are set, without applying defaults. */
export function readGiven<T extends Table>(table: T, reader: SettingsReader): Partial<Values<T>> {
  const given = Object.entries(table).filter(([key]) => reader.textOf(key) !== undefined);
  return readAll(Object.fromEntries(given), reader) as Partial<Values<T>>;
}
