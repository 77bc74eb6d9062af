/**
 * Whether each member of an advertised stack reaches all others by UDP, as `serf reachability` tests it. The member list does not
 * say: Serf also probes over TCP and through other members, so a member stays alive although its queries and gossip are lost.
 * The same goes for a machine that admits only UDP.
 */
import { EngineError } from "../../docker/api.ts";
import type { Engine } from "../../docker/engine.ts";
import { ConnectionError, openTunnel } from "../../docker/tunnel.ts";
import { findProxyDefect } from "../../docker/proxyDefects.ts";
import { onOneLine } from "../../output/printable.ts";
import { mapParallel } from "../../system/run.ts";
import { RpcError } from "../../serf/connection.ts";
import { summarizeNames } from "../../output/names.ts";
import type { ExpectedMember, Member } from "../../serf/members.ts";
import type { SerfRpc } from "../../serf/rpc.ts";
import { gossipEndpoint } from "../../serf/start.ts";
import { memberNameOf, ownMembers } from "./own.ts";
import { checkPeers, type PeerStatus } from "./peers.ts";
import { type View, withAgent } from "./views.ts";

interface AdvertisedStack {
  /** The seed first. */
  readonly expected: readonly ExpectedMember[];
  /** The agents that run. */
  readonly views: readonly View[];
  readonly peers: readonly string[];
  /** The containers that a backup is pausing, which answer nobody. Default: none. */
  readonly paused?: readonly string[];
}

/** The status of each of `peers`, and then the addresses with members that are not reached. Empty unless the stack is advertised. */
export async function checkReachability(
  engine: Engine,
  { expected, views, peers, paused = [] }: AdvertisedStack,
): Promise<PeerStatus[]> {
  const [seed] = expected;
  if (seed?.memberName === undefined) return [];
  const joins = await checkPeers(engine, seed.name, peers);
  const pings = await pingFromEach(
    views,
    expected.filter(({ name }) => paused.includes(name)).map(memberNameOf),
  );
  const closed = await machinesWithoutTcp(engine, seed, pings.get(seed.name));
  const found = [...joins, ...unreachedAddresses(pings, expected), ...closed];
  return await Promise.all(
    found.map(async (peer) => {
      const kind = suspectedDefect(peer, seed.address);
      const defect = kind && (await findProxyDefect(engine, kind));
      if (!defect) return peer;
      const doubt = !defect.isCertain && { isCauseUncertain: true as const };
      return { ...peer, cause: defect.text, ...doubt };
    }),
  );
}

function suspectedDefect({ peer, address = peer, status, reason }: PeerStatus, ownAddress: string) {
  const isHere = address.split(":")[0] === ownAddress;
  if (status === "no UDP") return isHere ? "isolatedNetworks" : "staleEntries";
  if (status === "own address blocked") return "staleEntries";
  // A peer that is down on this host would refuse the connection.
  return isHere && reason?.includes("timeout") ? "isolatedNetworks" : undefined;
}

interface Ping {
  /** The members that the agent sees alive. */
  readonly alive: readonly Member[];
  /** Those of them that have acknowledged none of its queries. */
  readonly silent: readonly Member[];
}

/** How many agents send queries at once. */
const maxConcurrentPings = 16;

/** By the agent's name; undefined for an agent that does not answer. */
async function pingFromEach(
  views: readonly View[],
  skipped: readonly string[],
): Promise<Map<string, Ping | undefined>> {
  const pings = new Map<string, Ping | undefined>(views.map(({ name }) => [name, undefined]));
  await mapParallel(views, maxConcurrentPings, async (view) => {
    try {
      pings.set(view.name, await withAgent(view, (agent) => ping(agent, skipped)));
    } catch (error) {
      const isSilent = [ConnectionError, EngineError, RpcError].some(
        (type) => error instanceof type,
      );
      // A host agent's token is a file, which only its owner can read.
      if (!isSilent && (error as NodeJS.ErrnoException).code === undefined) throw error;
    }
  });
  return pings;
}

/** Seconds for each attempt. Even without packet loss, gossip misses a member now and then. */
const pingTimeouts = [1, 2, 4];

async function ping(agent: SerfRpc, skipped: readonly string[]): Promise<Ping> {
  const listAlive = async () => (await agent.members()).filter(({ status }) => status === "alive");
  const alive = await listAlive();
  const awaited = new Set(alive.map(({ name }) => name)).difference(new Set(skipped));
  for (const seconds of pingTimeouts) {
    // To its end, or the agent would log an error when this process has exited.
    for await (const { from } of agent.ping(seconds)) awaited.delete(from);
    if (awaited.size === 0) return { alive, silent: [] };
  }
  // A member that had just gone down may have been declared failed meanwhile.
  const stillAlive = await listAlive();
  return { alive: stillAlive, silent: stillAlive.filter(({ name }) => awaited.has(name)) };
}

/** Connects to one member of each other machine that has just answered the seed by UDP. */
async function machinesWithoutTcp(
  engine: Engine,
  seed: ExpectedMember,
  { alive, silent }: Ping = { alive: [], silent: [] },
): Promise<PeerStatus[]> {
  const others = alive.filter(
    (member) => member.address !== seed.address && !silent.includes(member),
  );
  const endpoints = new Map(others.map((member) => [member.address, gossipEndpoint(member)]));
  const closed: PeerStatus[] = [];
  await mapParallel([...endpoints.values()], maxConcurrentPings, async (peer) => {
    try {
      (await openTunnel(engine, seed.name, ["connect", peer])).stream.destroy();
    } catch (error) {
      if (!(error instanceof ConnectionError || error instanceof EngineError)) throw error;
      const status = error instanceof ConnectionError ? "no TCP" : "unknown";
      closed.push({ peer, status, reason: onOneLine(error.message), members: [seed.name] });
    }
  });
  return closed;
}

function unreachedAddresses(
  pings: ReadonlyMap<string, Ping | undefined>,
  expected: readonly ExpectedMember[],
): PeerStatus[] {
  const gaps = [...pings].flatMap(([from, found]) =>
    (found?.silent ?? []).map((to) => ({ from, to, isOwn: ownMembers([to], expected).length > 0 })),
  );
  const byAddress = Map.groupBy(gaps, ({ to, isOwn }) => `${to.address} ${String(isOwn)}`);
  const unreached = [...byAddress.values()].map((group): PeerStatus => {
    const members = [...new Set(group.map(({ from }) => from))];
    const silent = [...new Set(group.map(({ to }) => onOneLine(to.name)))];
    return {
      peer: group[0]!.to.address,
      status: group[0]!.isOwn ? "own address blocked" : "no UDP",
      reason: `queries of ${summarizeNames(members)} get no acknowledgement from ${summarizeNames(silent)}`,
      members,
    };
  });
  // A member that no other sees alive is drift of the stack itself.
  const alive = new Set(
    [...pings.values()].flatMap((found) => found?.alive ?? []).map(({ name }) => name),
  );
  const unasked = expected
    .filter((member) => alive.has(memberNameOf(member)))
    .filter(({ name }) => pings.has(name) && pings.get(name) === undefined)
    .map(({ name, address }): PeerStatus => {
      const reason = `the agent of ${name} does not answer. If that lasts, restart it`;
      return { peer: address, status: "unknown", reason, members: [name] };
    });
  return [...unreached, ...unasked];
}
