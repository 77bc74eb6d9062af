/** Directs requests to a cluster's engine, or to one of several. */
import { AsyncLocalStorage } from "node:async_hooks";
import { type EngineHost, engineEnvironment } from "./host.ts";

export interface NamedEngine extends EngineHost {
  /** The engine's name in the setting `engines`. */
  readonly name: string;
}

/** `main` is the cluster's engine. `one` overrides `main` with one of the cluster's named engines. */
const scope = new AsyncLocalStorage<{
  main?: EngineHost | undefined;
  one?: NamedEngine | undefined;
}>();

/** The named engine that receives the requests of the current async context. */
export function currentEngine(): NamedEngine | undefined {
  return scope.getStore()?.one;
}

/** The environment that selects the current engine, for this process's requests and for docker clients. */
export function currentEnvironment(): NodeJS.ProcessEnv {
  const { main, one: engine = main } = scope.getStore() ?? {};
  return engine === undefined ? process.env : { ...process.env, ...engineEnvironment(engine) };
}

/** Runs `work` against a cluster's engine. If `main` is undefined, the process environment selects the engine. */
export function withMainEngine<T>(main: EngineHost | undefined, work: () => T): T {
  return scope.run({ main }, work);
}

/**
 * Runs `work`, including the docker clients that it starts, against one of a cluster's engines. Undefined selects the
 * only or first engine.
 */
export function onEngine<T>(engine: NamedEngine | undefined, work: () => T): T {
  return scope.run({ main: scope.getStore()?.main, one: engine }, work);
}

/** Runs `work` on all engines concurrently, or on the only engine if the list is empty. */
export function onEach<T>(engines: readonly NamedEngine[], work: () => Promise<T>): Promise<T[]> {
  const targets = engines.length === 0 ? [undefined] : engines;
  return Promise.all(targets.map((engine) => onEngine(engine, work)));
}

/** The engines that are no longer listed, not even under another name. */
export function removedFrom(
  previous: readonly NamedEngine[],
  engines: readonly NamedEngine[],
): NamedEngine[] {
  return previous.filter(
    ({ name, host }) => !engines.some((engine) => engine.name === name || engine.host === host),
  );
}
