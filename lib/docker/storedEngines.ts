/**
 * Converts between engines and their form in the settings, the state and the inputs of helper scripts. That form has only
 * the entries of the setting `engines`: it leaves out the engine of a stack without the setting.
 */
import { type Engine, engineAt, type Engines } from "./engine.ts";
import type { NamedEngine } from "./host.ts";

/** A value with its engines in the stored form. */
export type Stored<T> = T extends Engine
  ? NamedEngine | undefined
  : T extends Engines
    ? readonly NamedEngine[]
    : T extends object
      ? { readonly [Key in keyof T]: Stored<T[Key]> }
      : T;

export function listedEngine(stored: NamedEngine): Engine {
  return engineAt(stored, `The engine ${stored.name}`, stored.name);
}

/** @param only the engine of a stack without the setting `engines`. */
export function engineFrom(stored: NamedEngine | undefined, only: Engine): Engine {
  return stored === undefined ? only : listedEngine(stored);
}

/** @param only as for {@link engineFrom}. */
export function enginesFrom(stored: readonly NamedEngine[] | undefined, only: Engine): Engines {
  const [first, ...others] = stored ?? [];
  return [engineFrom(first, only), ...others.map(listedEngine)];
}

export function storedEngine({ name, address }: Engine): NamedEngine | undefined {
  return name === undefined ? undefined : { name, ...address };
}

export function storedEngines(engines: readonly Engine[]): NamedEngine[] {
  return engines.flatMap((engine) => storedEngine(engine) ?? []);
}

/** The variables that direct a command resource to a listed engine. Other commands get those of the stack's provider. */
export function storedVariables({ name, variables }: Engine): Engine["variables"] | undefined {
  return name === undefined ? undefined : variables;
}

/** The recorded engines that are no longer listed, not even under another name. */
export function unlistedEngines(recorded: readonly NamedEngine[], engines: Engines): Engine[] {
  const isListed = ({ name, host }: NamedEngine) =>
    engines.some((engine) => engine.name === name || engine.address.host === host);
  return recorded.filter((stored) => !isListed(stored)).map(listedEngine);
}

/**
 * Like {@link unlistedEngines}, but empty for a stack without the setting `engines`: any of the recorded engines may be
 * the one that remains.
 */
export function removedEngines(recorded: readonly NamedEngine[], engines: Engines): Engine[] {
  return engines[0].name === undefined ? [] : unlistedEngines(recorded, engines);
}
