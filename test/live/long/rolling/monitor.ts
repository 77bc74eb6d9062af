import { readFileSync } from "node:fs";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { readRunningAgent } from "../../../../lib/serf/process.ts";
import { listContainers } from "../../../../lib/docker/inventory.ts";
import { pause } from "../../../../lib/system/run.ts";
import { connectToHostAgent } from "../../../../lib/serf/open.ts";
import { SerfRpc } from "../../../../lib/serf/rpc.ts";
import { withStatus } from "../../support/inspect.ts";
import type { Project } from "../../support/project.ts";

/** Milliseconds between two observations of the engine and of the host agent's view. */
const interval = 50;

/** The largest set of members that were down at the same time. */
export interface Worst {
  /** In the engine's view: their container or process was not running. */
  readonly stopped: readonly string[];
  /** In the host agent's view: they had left or failed. */
  readonly unseen: readonly string[];
}

/**
 * Watches a cluster while something is done.
 *
 * @param names the names of all members.
 * @param rpcPort the RPC port of the host agent, whose view is checked; undefined if that agent is restarted
 *   meanwhile.
 */
export async function worstDuring(
  project: Project,
  stack: string,
  names: readonly string[],
  rpcPort: number | undefined,
  work: () => Promise<unknown>,
): Promise<Worst> {
  let isOver = false;
  const worst = async (up: () => Promise<string[]>) => {
    let most: string[] = [];
    while (!isOver) {
      const present = await up();
      const down = names.filter((name) => !present.includes(name));
      if (down.length > most.length) most = down;
      await pause(interval);
    }
    return most;
  };
  const host = project.path(".serf", "host", stack);
  const running = async () => {
    const containers = await listContainers(clientEngine(), { ...labelsOf("serf", stack) });
    const up = containers.filter(({ isRunning }) => isRunning).map(({ name }) => name);
    return readRunningAgent(host) === undefined ? up : [...up, `serf-${stack}-host`];
  };
  const token = readFileSync(`${host}/rpc-token`, "utf8");
  const rpc =
    rpcPort === undefined
      ? undefined
      : await SerfRpc.open(connectToHostAgent(rpcPort), { name: "host", token });
  // Polling, not events: Serf delays events for up to 3 s, and reports leaves and joins in that time separately.
  const seen = async () => withStatus(await rpc!.members(), "alive");
  const watching = Promise.all([worst(running), rpc === undefined ? [] : worst(seen)]);
  try {
    await work();
  } finally {
    isOver = true;
    await watching;
    await rpc?.close();
  }
  const [stopped, unseen] = await watching;
  return { stopped, unseen };
}
