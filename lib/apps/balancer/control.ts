/** The requests that a running balancer answers; see `docker/balancer/control.go`. */
import { EngineError } from "../../docker/api.ts";
import type { Engine } from "../../docker/engine.ts";
import { execute } from "../../docker/exec.ts";
import { withoutCustomReasons } from "../reasonPhrases.ts";

/** The arguments and the result of each command. */
interface Commands {
  readonly status: [object, BalancerStatus];
  readonly connections: [object, Upstreams];
  /** Validates the content of a configuration file, and changes nothing. */
  readonly check: [{ readonly config: string }, Refusal | null];
  /**
   * Uses the files in the balancers' volume. `checked` has the addresses at which instances have just passed their
   * health checks, by host name, so that they get requests before the DNS has answered.
   */
  readonly apply: [{ readonly checked: Readonly<Record<string, string>> }, null];
  /** Retries failed certificate orders now. */
  readonly retryOrders: [object, null];
  /** Waits until a backend's servers at these addresses get requests, and otherwise fails with the reasons. */
  readonly await: [Wait & { readonly backend: string }, BalancedServer[]];
  /** Stops new requests to the servers at these addresses, and waits for the rest. A timeout is no error. */
  readonly drain: [Wait, BalancedServer[]];
}

interface Wait {
  readonly addresses: readonly string[];
  /** In seconds. */
  readonly timeout: number;
}

export type BalancerRequest<Command extends keyof Commands> = {
  readonly command: Command;
} & Commands[Command][0];

/**
 * @param timeout in milliseconds.
 * @throws EngineError with the balancer's reason, or with the engine's status if the container does not run.
 */
export async function queryBalancer<Command extends keyof Commands>(
  engine: Engine,
  container: string,
  request: BalancerRequest<Command>,
  timeout?: number,
): Promise<Commands[Command][1]> {
  // One argument can have at most 128 KiB.
  const pieces = JSON.stringify(request).match(/[^]{1,30000}/gu)!;
  try {
    const result = await execute(engine, container, ["balancerctl", ...pieces], timeout);
    return JSON.parse(result) as Commands[Command][1];
  } catch (error) {
    if (!(error instanceof EngineError) || isStopped(error)) throw error;
    throw new EngineError(`${request.command} in ${container}`, error.reason);
  }
}

/** Whether a request has failed because the container is stopped or gone. */
export function isStopped(error: unknown): boolean {
  return error instanceof EngineError && [404, 409].includes(error.status ?? 0);
}

export async function balancerStatus(engine: Engine, container: string): Promise<BalancerStatus> {
  const status = await queryBalancer(engine, container, { command: "status" });
  const servers = status.servers?.map((server) => ({
    ...server,
    check: withoutCustomReasons(server.check),
  }));
  return { ...status, servers };
}

/** Why one of several balancers is not accepting connections from the port proxies; undefined if it is. */
export async function whyNotReady(engine: Engine, container: string): Promise<string | undefined> {
  const status = await balancerStatus(engine, container).catch(() => undefined);
  return status?.isReady ? undefined : (status?.failure ?? "it does not know its servers yet");
}

export interface BalancerStatus {
  /** HAProxy starts with the first release that succeeds. */
  readonly isConfigured: boolean;
  /** Whether port proxies send connections to it; see `docker/balancer/readiness.go`. */
  readonly isReady: boolean;
  /** Why a configured HAProxy does not answer. Default: it does. */
  readonly failure?: string;
  /** Missing if HAProxy does not answer, like `connections`. */
  readonly servers?: readonly BalancedServer[] | undefined;
  /** Each app as a whole, with the requests that reached no instance. */
  readonly backends?: readonly Traffic[];
  readonly connections?: OpenConnections;
  /** Missing until HAProxy has started. */
  readonly certificates?: readonly HostCertificate[];
}

/** The requests to an app or to one of its instances. HAProxy counts from its last start or reload. */
export interface Traffic {
  /** The group of the app. */
  readonly backend: string;
  /** Requests a second. HAProxy reports those of the last second. */
  readonly rate: number;
  /** Missing if the balancer is outdated. */
  readonly requests?: number;
  /** Those that got a status of 500 or above, or no answer. */
  readonly failed: number;
}

/** An instance of an app as the balancer sees it. */
export interface BalancedServer extends Traffic {
  /** The instance, for example `web-1`, or the member that names it. */
  readonly member: string;
  readonly address: string;
  readonly port: number;
  /** It gets requests if it is `up`. */
  readonly status: string;
  /** Why it is not up, in HAProxy's words. */
  readonly check: string;
  /** How many requests or connections it has at the moment. */
  readonly sessions: number;
}

/** The connections of clients at the port that has the most. */
export interface OpenConnections {
  readonly open: number;
  /** The setting `maxConnections`; at this limit new clients wait. */
  readonly most: number;
}

/** The certificate of a host, as the balancer has it. */
export interface HostCertificate {
  readonly host: string;
  /** In ISO 8601, like `from`. Both are missing if there is no certificate. */
  readonly until?: string;
  readonly from?: string;
  /** Why the last ACME order failed; empty if it did not. */
  readonly fault: string;
}

/** The connections of a balancer or a group's proxy to the apps. */
export interface Upstreams {
  /** How many connections are open or opening, by address. Includes idle ones. */
  readonly peers: Readonly<Record<string, number>>;
  /** Whether a process from before a reload may still send requests to the previous instances. */
  readonly hasOldWorker: boolean;
}

/** Why HAProxy does not accept a configuration. */
export interface Refusal {
  /** Its first message. */
  readonly cause: string;
  /** Its messages about single lines. */
  readonly lines: readonly { readonly text: string; readonly reason: string }[];
}
