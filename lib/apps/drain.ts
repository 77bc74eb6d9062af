/** Waits until an instance that gets no new connections has finished those that it has. */
import { EngineError } from "../docker/api.ts";
import { onEngine } from "../docker/scope.ts";
import { pause } from "../host/run.ts";
import { proxiedPeers } from "./groupProxy.ts";
import { pollInterval } from "./health.ts";
import { hasOldWorker, type InstanceContainer, peersOf } from "./instances.ts";

type Container = Pick<InstanceContainer, "container" | "engine">;

/** What sends connections to an instance. */
export interface Senders {
  readonly balancers: readonly Container[];
  readonly proxies: readonly Container[];
  /** When the balancers switched to the new instances, in milliseconds; 0 if they have not. */
  readonly switchedAt: number;
}

/** Milliseconds that a client has for the first request of a connection: HAProxy's `timeout http-request`. */
const requestTime = 10_000;

/**
 * @param address the instance's.
 * @returns how many connections are still open when the seconds are over.
 */
export async function drain(
  address: string,
  seconds: number,
  { balancers, proxies, switchedAt }: Senders,
): Promise<number> {
  const deadline = Date.now() + seconds * 1000;
  for (;;) {
    const peers = await Promise.all([ask(balancers, peersOf), ask(proxies, proxiedPeers)]);
    const open = peers.flat(2).filter((peer) => peer === address).length;
    // A client that connected before the switch may send its first request now, and the previous HAProxy process routes it.
    const mayGetMore = async () =>
      Date.now() < switchedAt + requestTime &&
      (await ask(balancers, hasOldWorker)).includes(true);
    if (Date.now() >= deadline || (open === 0 && !(await mayGetMore()))) return open;
    await pause(pollInterval);
  }
}

/** The answers of the containers that run. The others have no connections. */
async function ask<T>(
  containers: readonly Container[],
  question: (container: string) => Promise<T>,
): Promise<T[]> {
  const answers = containers.map(async ({ container, engine }) => {
    try {
      return [await onEngine(engine, () => question(container))];
    } catch (error) {
      if (error instanceof EngineError) return [];
      throw error;
    }
  });
  return (await Promise.all(answers)).flat(1);
}
