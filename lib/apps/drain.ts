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
 * @param address the instance's IP address.
 * @returns how many connections are still open at the timeout.
 */
export async function drain(
  address: string,
  seconds: number,
  { balancers, proxies, switchedAt }: Senders,
): Promise<number> {
  const deadline = Date.now() + seconds * 1000;
  for (;;) {
    const peers = await Promise.all([
      queryRunning(balancers, peersOf),
      queryRunning(proxies, proxiedPeers),
    ]);
    const open = peers.flat(2).filter((peer) => peer === address).length;
    // A client that connected before the switch may send its first request now, and the previous HAProxy process routes
    // it.
    const mayGetMore = async () =>
      Date.now() < switchedAt + requestTime &&
      (await queryRunning(balancers, hasOldWorker)).includes(true);
    if (Date.now() >= deadline || (open === 0 && !(await mayGetMore()))) return open;
    await pause(pollInterval);
  }
}

/** Queries the running containers. Stopped containers have no connections. */
async function queryRunning<T>(
  containers: readonly Container[],
  query: (container: string) => Promise<T>,
): Promise<T[]> {
  const results = containers.map(async ({ container, engine }) => {
    try {
      return [await onEngine(engine, () => query(container))];
    } catch (error) {
      if (error instanceof EngineError) return [];
      throw error;
    }
  });
  return (await Promise.all(results)).flat(1);
}
