/** Times a change under load, in the same way for both tools. */
import { pause } from "../../../lib/system/run.ts";
import { balancerPort } from "../apps/names.ts";
import { Visitors } from "../apps/visitors.ts";
import { formatSeconds } from "../report/figures.ts";
import { rest, say } from "../support/run.ts";
import { versionPath } from "./web.ts";

/** One timed change. */
export interface Outcome {
  /** Until the tool's command has returned. */
  readonly seconds: number;
  readonly requests: number;
  /** How often each failure was seen: a status, or an error's code. */
  readonly failures: Readonly<Record<string, number>>;
}

/** What an instance runs. Swarm's tasks have an empty payload. */
export interface Version {
  readonly image: string;
  readonly payload: string;
}

/** Milliseconds for which the load continues, since old instances may still be stopping when a command returns. */
const afterwards = 5000;

/** Milliseconds in which all instances must answer through the proxy. */
const servingTimeout = 60_000;

/** The instances of one tool, as visitors see them through its proxy. */
export class Observer {
  readonly #host: string;
  readonly #replicas: number;

  constructor(host: string, replicas: number) {
    this.#host = host;
    this.#replicas = replicas;
  }

  async time(title: string, change: () => Promise<unknown>): Promise<Outcome> {
    const load = { host: this.#host, path: versionPath, visitors: { GET: 3 }, hasWebsocket: false };
    const visitors = new Visitors(balancerPort, load);
    const start = performance.now();
    try {
      await change();
    } catch (error) {
      await visitors.stop();
      throw error;
    }
    const seconds = (performance.now() - start) / 1000;
    await pause(afterwards);
    const { sent, failures } = (await visitors.stop()).requests.GET;
    const outcome = { seconds, requests: sent, failures };
    say(
      `${title}: ${formatSeconds(seconds)} s, ${failedRequests(outcome)} of ${sent} requests failed`,
    );
    return outcome;
  }

  /** Proves that a change has reached every instance, and that the proxy uses them all before the next one. */
  async waitUntilAllServe(version: Version): Promise<void> {
    const deadline = Date.now() + servingTimeout;
    const hosts = new Set<string>();
    while (hosts.size < this.#replicas) {
      if (Date.now() > deadline) {
        throw new Error(
          `Only ${hosts.size} of ${this.#replicas} instances serve ${JSON.stringify(version)}.`,
        );
      }
      const answer = await this.#ask().catch(() => undefined);
      if (answer?.image === version.image && answer.payload === version.payload) {
        hosts.add(answer.host);
      }
      await rest(20);
    }
  }

  async #ask(): Promise<Version & { readonly host: string }> {
    const options = { headers: { Connection: "close" }, signal: AbortSignal.timeout(5000) };
    const response = await fetch(`http://${this.#host}:${balancerPort}${versionPath}`, options);
    return (await response.json()) as Version & { host: string };
  }
}

export function failedRequests({ failures }: Outcome): number {
  return Object.values(failures).reduce((sum, count) => sum + count, 0);
}
