/** What a transition consists of, and its name. */
import { configurationOf, secretArguments } from "../../../lib/settings/arguments.ts";
import { parseSettings, SettingsError } from "../../../lib/settings/settings.ts";
import { asText } from "../../../lib/settings/values/reader.ts";
import type { Config } from "../support/project.ts";
import {
  baseSettings,
  changed,
  countOf,
  type Place,
  secretValues,
  splitProgram,
  stackName,
  withSecrets,
} from "./baseStack.ts";
import { disturbanceNamed, fitsChange } from "./disturbances.ts";
import { type Example, examplesAt } from "./examples.ts";

export interface Transition {
  /** The names of the examples, which change in the same `up`. */
  readonly examples: readonly string[];
  /** `back` goes from the examples' values to those of the base stack. */
  readonly direction: "forward" | "back";
  /** `rolling` is `maxUnavailable: 1`. */
  readonly pace: "rolling" | "default";
  readonly disturbance: string;
  readonly ending: "complete" | "revert";
}

/** For example `events+tags,forward,rolling,kill@write-4,revert`. */
export function nameOf({ examples, direction, pace, disturbance, ending }: Transition): string {
  return [examples.join("+"), direction, pace, disturbance, ending].join();
}

export function transitionNamed(name: string): Transition {
  const parts = /^([^,]+),(forward|back),(rolling|default),([^,]+),(complete|revert)$/.exec(name);
  if (parts === null) throw new Error(`${name} is not the name of a transition.`);
  const [, examples, direction, pace, disturbance, ending] = parts;
  return { examples: examples!.split("+"), direction, pace, disturbance, ending } as Transition;
}

/** The settings before a transition, those that it wants, and those of its disturbed `up`. */
export function settingsOf(transition: Transition, place: Place) {
  const examples = transition.examples.map((name) => exampleNamed(name, place));
  const pace = transition.pace === "rolling" ? { maxUnavailable: 1 } : {};
  const plain = changed(baseSettings(place), pace, ...examples.map(({ needs }) => needs));
  const edited = changed(plain, ...examples.map(({ change }) => change));
  const [from, to] = transition.direction === "forward" ? [plain, edited] : [edited, plain];
  const { defect = {} } = disturbanceNamed(transition.disturbance, place.mode);
  return { from, to, attempted: changed(to, defect) };
}

export function exampleNamed(name: string, place: Place): Example {
  const example = examplesAt(place)[name];
  if (typeof example !== "object") throw new Error(`There is no example ${name}.`);
  return example;
}

/** Why a mode refuses these settings; empty if it accepts them. */
function errorsOf(config: Config, { mode }: Place): string[] {
  const { settings, edits } = splitProgram(withSecrets(config, (name) => secretValues[name]));
  const errors = mode === "services" && edits.hasTransform ? ["Services have no containers."] : [];
  const values =
    mode === "component"
      ? configurationOf(settings, (error) => errors.push(error))
      : Object.fromEntries(Object.entries(settings).map(([key, value]) => [key, asText(value)]));
  const handlerFiles = ["load", "deploy", "ping", "last"].map((name) => ({
    name,
    isExecutable: true,
  }));
  try {
    parseSettings(values, {
      stack: stackName,
      platform: "linux",
      handlerFiles,
      isSecret: (key) => secretArguments.includes(key),
    });
    return errors;
  } catch (error) {
    if (!(error instanceof SettingsError)) throw error;
    return [...errors, ...error.errors];
  }
}

/** Whether a transition changes something, and the mode accepts all its settings. */
export function isPossible(transition: Transition, place: Place): boolean {
  const { from, to, attempted } = settingsOf(transition, place);
  if (JSON.stringify(from) === JSON.stringify(to)) return false;
  const returns = transition.direction === "back" || transition.ending === "revert";
  if (returns && transition.examples.some((name) => exampleNamed(name, place).isOneWay))
    return false;
  // A member with a leaveCommand cannot leave while the subnet changes.
  if (from["subnet"] !== to["subnet"] && countOf(from, "db") !== countOf(to, "db")) return false;
  if (!fitsChange(transition.disturbance, from, to)) return false;
  return [from, to, attempted].every((settings) => errorsOf(settings, place).length === 0);
}

export function exampleNames(place: Place): string[] {
  const examples = Object.entries(examplesAt(place));
  return examples.filter(([, example]) => typeof example === "object").map(([name]) => name);
}
