/** Waits until an instance that gets no new connections has finished those that it has. */
import { EngineError } from "../../docker/api.ts";
import type { Engine } from "../../docker/engine.ts";
import { inspectIfExists } from "../../docker/requests.ts";
import { poll } from "../../system/poll.ts";
import { queryBalancer, type Upstreams } from "../balancer/control.ts";
import { proxiedConnections } from "../groupProxy.ts";
import { pollInterval } from "../health.ts";
import type { InstanceContainer } from "../instances.ts";

type Container = Pick<InstanceContainer, "container" | "engine">;

/** What sends connections to an instance. */
export interface Senders {
  readonly balancers: readonly Container[];
  readonly proxies: readonly Container[];
  /** When the balancers switched to the new instances, in milliseconds; 0 if they have not. */
  readonly switchedAt: number;
}

export const whyDraining = "its outgoing container is finishing its open connections";

/** Milliseconds that a client has for the first request of a connection: HAProxy's `timeout http-request`. */
const requestTime = 10_000;

/**
 * @param address the instance's IP address.
 * @returns what is still open at the timeout, such as "2 open connections"; undefined if the instance is drained.
 */
export async function drain(
  address: string,
  seconds: number,
  senders: Senders,
): Promise<string | undefined> {
  const read = () =>
    connectionsTo(address, senders).catch((error: unknown) => {
      if (error instanceof EngineError) return error;
      throw error;
    });
  const found = await poll(read, {
    until: (found) => !(found instanceof EngineError) && found.open === 0 && !found.mayGetMore,
    timeout: seconds * 1000,
    interval: pollInterval,
  });
  if (found instanceof EngineError)
    return `an unknown number of open connections (${found.reason})`;
  if (found.open === 0) return undefined;
  return found.open === 1 ? "1 open connection" : `${found.open} open connections`;
}

async function connectionsTo(address: string, { balancers, proxies, switchedAt }: Senders) {
  const upstreams = await Promise.all([
    ...balancers.map((balancer) => upstreamsOf(balancer, balancerConnections)),
    ...proxies.map((proxy) => upstreamsOf(proxy, proxiedConnections)),
  ]);
  return {
    open: upstreams.reduce((sum, { peers }) => sum + (peers[address] ?? 0), 0),
    // A client that connected before the switch may send its first request now, and the previous HAProxy process routes it.
    mayGetMore:
      Date.now() < switchedAt + requestTime && upstreams.some(({ hasOldWorker }) => hasOldWorker),
  };
}

type Query = (engine: Engine, container: string) => Promise<Upstreams>;

const balancerConnections: Query = (engine, balancer) =>
  queryBalancer(engine, balancer, { command: "connections" });

/** By container. All instances drain together, and each query is a process within the container's memory limit. */
const pendingQueries = new Map<string, Promise<Upstreams>>();

/** @throws EngineError if the container does not answer. One that is stopped or gone has no connections. */
async function upstreamsOf({ container, engine }: Container, query: Query): Promise<Upstreams> {
  const pending =
    pendingQueries.get(container) ??
    query(engine, container).finally(() => pendingQueries.delete(container));
  pendingQueries.set(container, pending);
  try {
    return await pending;
  } catch (error) {
    if ((await inspectIfExists(engine, container))?.State.Running) throw error;
    return { peers: {}, hasOldWorker: false };
  }
}
