import { type ClientRequest, request } from "node:http";
import { createInterface } from "node:readline";
import { query, negotiateVersion } from "../../../lib/docker/api.ts";
import { closeViews, containerView } from "../../../lib/cluster/membership/views.ts";
import { connectTo } from "../../../lib/docker/connection.ts";
import { clientEngine } from "../../../lib/docker/engine.ts";
import type { Steps } from "../support/contender.ts";
import { benchLabel, type Cluster } from "../support/place.ts";
import { rest } from "../support/run.ts";
import { countAlive, tryToConnect } from "./seedObserver.ts";

/** Milliseconds that a cluster may take to form after all containers were started. */
const formTimeout = 300_000;

/** When each container started, by ID, in milliseconds since the epoch. */
type Starts = Map<string, number>;

/**
 * Brings a cluster up and waits until the seed sees all members alive, which is watched in the same way for every
 * contender.
 *
 * @throws Error with what is missing if it does not form.
 */
export async function measureUp(
  { joiners, prefix }: Cluster,
  { up, own }: Steps,
): Promise<{ up: number; cpu: number; gap: number }> {
  const { seed, label } = own ?? { seed: `${prefix}-seed`, label: `${benchLabel}=1` };
  const members = joiners + 1;
  const starts: Starts = new Map();
  const events = await listenForStarts(label, starts);
  const view = containerView({ name: seed, engine: clientEngine() });
  let deadline = Infinity;
  const form = async () => {
    let alive = 0;
    while (Date.now() < deadline) {
      // Polls use CPU time, so they begin after the last start. The connection should be open by then.
      if (starts.size >= members) alive = await countAlive(view);
      else if (starts.size > 0) await tryToConnect(view);
      if (alive === members) return Date.now();
      await rest(100);
    }
    throw new Error(
      `Waited ${formTimeout / 1000} s for ${members} members to be alive as seen from ${seed}: ` +
        `${starts.size} of ${members} containers started, ${alive} alive.`,
    );
  };
  const forming = form();
  // Avoids an unhandled rejection: it is awaited only after the contender's command.
  forming.catch(() => undefined);
  try {
    const begin = Date.now();
    const cpu = await up();
    const returned = Date.now();
    if (own) await assertAlive(seed, members);
    deadline = Date.now() + formTimeout;
    if (starts.size < members) await addMissed(label, starts);
    const formed = await forming;
    const end = own ? returned : Math.max(returned, formed);
    const gap = (formed - Math.max(...starts.values())) / 1000;
    return { up: (end - begin) / 1000, cpu, gap };
  } finally {
    deadline = 0;
    events.destroy();
    await closeViews();
  }
}

/** @throws Error unless that many members are alive as the agent in a container sees them. */
export async function assertAlive(seed: string, members: number): Promise<void> {
  const alive = await countAlive(containerView({ name: seed, engine: clientEngine() }));
  if (alive !== members) throw new Error(`${seed} sees ${alive} alive, expected ${members}`);
}

/**
 * Adds the starts of containers with a label from the engine's events, which avoids polling.
 *
 * @returns the request, once the engine has begun to report events; destroy it to stop listening.
 */
async function listenForStarts(label: string, starts: Starts): Promise<ClientRequest> {
  const filters = { type: ["container"], event: ["start"], label: [label] };
  const connection = connectTo(clientEngine().address);
  const version = await negotiateVersion(connection, AbortSignal.timeout(30_000));
  const path = `${connection.path ?? ""}/v${version}/events?${query({ filters })}`;
  return await new Promise<ClientRequest>((resolve, reject) => {
    const asked = request({ ...connection, path }, (response) => {
      const lines = createInterface(response);
      lines.on("line", (line) => {
        const { Actor, timeNano } = JSON.parse(line) as { Actor: { ID: string }; timeNano: number };
        if (!starts.has(Actor.ID)) starts.set(Actor.ID, timeNano / 1e6);
      });
      // The end of the stream is reported as an error.
      lines.on("error", () => undefined);
      resolve(asked);
    });
    // Has no effect once the response has begun.
    asked.on("error", reject).end();
  });
}

/** Adds running containers whose start was not reported: a busy engine can drop an event. */
async function addMissed(label: string, starts: Starts): Promise<void> {
  const running = `/containers/json?${query({ filters: { label: [label] } })}`;
  for (const { Id } of (await clientEngine().client.request({ method: "GET", path: running })) as {
    Id: string;
  }[]) {
    if (starts.has(Id)) continue;
    const path = `/containers/${Id}/json`;
    const { State } = (await clientEngine().client.request({ method: "GET", path })) as {
      State: { StartedAt: string };
    };
    starts.set(Id, Date.parse(State.StartedAt));
  }
}
