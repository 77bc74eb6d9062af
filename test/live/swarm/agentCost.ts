import { listContainers } from "../../../lib/docker/inventory.ts";
import { listedEngine } from "../../../lib/docker/storedEngines.ts";
import { mapParallel, pause } from "../../../lib/system/run.ts";
import { withAgent, closeViews, type View } from "../../../lib/cluster/membership/views.ts";
import type { BedEngine } from "./bed/bedEngine.ts";

/** The mean resource usage of a stack's idle agents. */
export interface AgentCost {
  /** Percent of one CPU. */
  readonly processor: number;
  /** Bytes a second that it sends on all its networks, with their headers. */
  readonly sent: number;
  /** MiB of memory, as the engine counts it. */
  readonly memory: number;
}

interface Usage {
  readonly nanoseconds: number;
  readonly sent: number;
  readonly memory: number;
}

/** @param seconds for how long the agents are observed. */
export async function agentCost(
  engines: readonly BedEngine[],
  stack: string,
  seconds: number,
): Promise<AgentCost> {
  const before = await usages(engines, stack);
  const started = Date.now();
  await pause(seconds * 1000);
  const after = await usages(engines, stack);
  const passed = (Date.now() - started) / 1000;
  const mean = (value: (name: string) => number) =>
    [...after.keys()].reduce((sum, name) => sum + value(name), 0) / after.size;
  const grown = (what: keyof Usage) => (name: string) =>
    after.get(name)![what] - before.get(name)![what];
  return {
    processor: (mean(grown("nanoseconds")) / 1e9 / passed) * 100,
    sent: mean(grown("sent")) / passed,
    memory: mean((name) => after.get(name)!.memory) / 2 ** 20,
  };
}

/** What the containers of a stack's members have used so far, by their names. */
async function usages(engines: readonly BedEngine[], stack: string): Promise<Map<string, Usage>> {
  const places = engines.map(({ name, socketHost }) => listedEngine({ name, host: socketHost }));
  const found = new Map<string, Usage>();
  await mapParallel(places, places.length, async (engine) => {
    await mapParallel(await listContainers(engine, { "serf.stack": stack }), 8, async (one) => {
      const path = `/containers/${one.id}/stats?stream=false&one-shot=true`;
      const stats = (await engine.client.request({ method: "GET", path })) as {
        readonly cpu_stats: { readonly cpu_usage: { readonly total_usage: number } };
        readonly memory_stats: { readonly usage: number };
        readonly networks: Readonly<Record<string, { readonly tx_bytes: number }>>;
      };
      found.set(one.name, {
        nanoseconds: stats.cpu_stats.cpu_usage.total_usage,
        sent: Object.values(stats.networks).reduce((sum, { tx_bytes }) => sum + tx_bytes, 0),
        memory: stats.memory_stats.usage,
      });
    });
  });
  return found;
}

/**
 * How soon a query reaches the members: the milliseconds until half of them, nine in ten and all had acknowledged it.
 *
 * @param one an engine that runs members of the stack; one of them sends the query.
 * @param members how many must acknowledge it.
 */
export async function gossipTimes(
  one: BedEngine,
  stack: string,
  members: number,
): Promise<readonly [number, number, number]> {
  const list = ["ps", "--filter", `label=serf.stack=${stack}`, "--format", "{{.Names}}"];
  const [container] = (await one.docker(list)).split("\n");
  const engine = listedEngine({ name: one.name, host: one.socketHost });
  const view: View = { kind: "container", name: container!, engine };
  try {
    const times = await withAgent(view, async (agent) => {
      const started = performance.now();
      const times: number[] = [];
      const query = { name: "reached", payload: Buffer.from(""), timeout: 10 };
      for await (const { type } of agent.query(query)) {
        if (type === "ack") times.push(performance.now() - started);
      }
      return times;
    });
    if (times.length !== members) {
      throw new Error(`${times.length} of ${members} members acknowledged a query.`);
    }
    const at = (part: number) => times[Math.ceil(part * members) - 1]!;
    return [at(0.5), at(0.9), at(1)];
  } finally {
    await closeViews();
  }
}
