/** Directs requests to a cluster's engine, or to one of several. */
import { AsyncLocalStorage } from "node:async_hooks";
import { type EngineHost, engineEnvironment } from "./host.ts";

export interface NamedEngine extends EngineHost {
  /** Its name in the setting `engines`. */
  readonly name: string;
}

/** The cluster's engine, and the one of several that gets the requests of the current work in its place. */
const scope = new AsyncLocalStorage<{
  main?: EngineHost | undefined;
  one?: NamedEngine | undefined;
}>();

/** The one of several engines to which the current work is directed. */
export function currentEngine(): NamedEngine | undefined {
  return scope.getStore()?.one;
}

/** The environment that selects the current engine, for this process's requests and for docker clients. */
export function currentEnvironment(): NodeJS.ProcessEnv {
  const { main, one = main } = scope.getStore() ?? {};
  return one === undefined ? process.env : { ...process.env, ...engineEnvironment(one) };
}

/** Does the work of a cluster with its engine; undefined: that of this process's environment. */
export function withMainEngine<T>(main: EngineHost | undefined, work: () => T): T {
  return scope.run({ main }, work);
}

/** Does work with one of a cluster's engines; undefined: its only or first one. Docker clients of the work use it as well. */
export function onEngine<T>(one: NamedEngine | undefined, work: () => T): T {
  return scope.run({ main: scope.getStore()?.main, one }, work);
}

/** Does the work on all engines at the same time, or on the only one of a cluster that has no list of them. */
export function onEach<T>(engines: readonly NamedEngine[], work: () => Promise<T>): Promise<T[]> {
  const places = engines.length === 0 ? [undefined] : engines;
  return Promise.all(places.map((engine) => onEngine(engine, work)));
}

/** The engines that are not listed any more, under another name neither. */
export function removedFrom(
  earlier: readonly NamedEngine[],
  engines: readonly NamedEngine[],
): NamedEngine[] {
  return earlier.filter(
    ({ name, host }) => !engines.some((one) => one.name === name || one.host === host),
  );
}
