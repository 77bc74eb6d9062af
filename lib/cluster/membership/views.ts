import { readFile } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import type { Engine } from "../../docker/engine.ts";
import { engineFrom, type Stored, storedEngine } from "../../docker/storedEngines.ts";
import type { Member } from "../../serf/members.ts";
import { agentFiles } from "../../serf/process.ts";
import { gossipEndpoint } from "../../serf/start.ts";
import type { Names } from "../../naming/names.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { openInContainer, connectToHostAgent } from "../../serf/open.ts";
import { SerfRpc } from "../../serf/rpc.ts";

/** An agent whose view of the cluster can be read: an agent in a container, or the host agent process. */
export type View = ContainerView | HostView;

export interface ContainerView {
  readonly kind: "container";
  readonly name: string;
  readonly engine: Engine;
}

export interface HostView {
  readonly kind: "host";
  readonly name: string;
  /** The folder of the agent's files, which include the RPC token. */
  readonly dir: string;
  /** The loopback port of its RPC. */
  readonly rpcPort: number;
}

export function containerView({ name, engine }: Pick<FoundContainer, "name" | "engine">): View {
  return { kind: "container", name, engine };
}

export function storedView(view: View): Stored<View> {
  return view.kind === "host" ? view : { ...view, engine: storedEngine(view.engine) };
}

/** @param only as for {@link engineFrom}. */
export function viewFrom(view: Stored<View>, only: Engine): View {
  return view.kind === "host" ? view : { ...view, engine: engineFrom(view.engine, only) };
}

/** The view of a stack's host agent, if the agent runs as a process. */
export function hostView({ host, hostAgentDir }: Names, rpcPort: number): HostView {
  return { kind: "host", name: host, dir: hostAgentDir, rpcPort };
}

const connections = new Map<string, Promise<SerfRpc>>();

/**
 * Sends a request to a view's agent. The connection is reused, but does not keep this process alive.
 *
 * @param timeout milliseconds for each step of connecting. Default: 10,000.
 * @throws RpcError or EngineError when the agent does not answer or refuses.
 */
export async function withAgent<T>(
  view: View,
  request: (agent: SerfRpc) => Promise<T>,
  timeout?: number,
): Promise<T> {
  return await request(await getConnection(view, timeout));
}

/** The members in a view. Throws the same errors as {@link withAgent}. */
export function membersSeenBy(view: View, timeout?: number): Promise<Member[]> {
  return withAgent(view, (agent) => agent.members({}, timeout), timeout);
}

export async function closeViews(): Promise<void> {
  const results = await Promise.allSettled(connections.values());
  connections.clear();
  const agents = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
  await Promise.all(agents.map((agent) => agent.close()));
}

async function getConnection(view: View, timeout?: number): Promise<SerfRpc> {
  const key = JSON.stringify(view);
  const cached = connections.get(key);
  if (cached === undefined) {
    const connecting = connect(view, timeout);
    connections.set(key, connecting);
    return await connecting;
  }
  const agent = await cached.catch(() => undefined);
  if (agent !== undefined && !agent.isOver) return agent;
  if (connections.get(key) === cached) connections.delete(key);
  return await getConnection(view, timeout);
}

async function connect(view: View, timeout?: number): Promise<SerfRpc> {
  const { name } = view;
  if (view.kind === "container") return await openInContainer(view.engine, name, { timeout });
  const token = await readFile(agentFiles(view.dir).token, "utf8");
  return await SerfRpc.open(connectToHostAgent(view.rpcPort), { name, token, timeout });
}

/** Milliseconds between repair attempts. The agents retry by themselves once a second, and get to try first. */
export const repairInterval = 3000;

/** Milliseconds in which 1000 members can be synchronized. */
const maxSyncTime = 20_000;

/**
 * The maximum number of members in one join request. The agent tries them in sequence, for seconds each if they do not
 * respond, even after the caller has stopped waiting; until it is done, it joins no other member.
 */
const joinBatchSize = 10;

type JoinedMember = Pick<Member, "address" | "port">;

/** A member skips the events from before its time by itself, and must get all others; see docker/member/internal/events/record.go. */
function join(agent: SerfRpc, members: readonly JoinedMember[], timeout: number): Promise<number> {
  return agent.join(members.map(gossipEndpoint), true, timeout);
}

/**
 * Makes an agent join a few members that it should see but does not. A replaced seed knows no members, and the
 * others, which saw it leave, do not look for it. One member that answers is enough, since it tells the seed about
 * all others. And a member that has seen another fail accepts its replacement only after the replacement has heard
 * of that failure, which takes up to half a minute without a join.
 *
 * @param members the missing members. It is no error if none of them answers.
 */
export async function joinFew(view: View, members: readonly JoinedMember[]): Promise<void> {
  if (members.length === 0) return;
  const batch = members.slice(0, 3);
  await withAgent(view, (agent) => join(agent, batch, 5000), 5000).catch(() => undefined);
}

/**
 * Makes the seed exchange its full state with every member. Agents that started before the seed would only retry a
 * second later. With gossip alone, a member whose view is not checked can take half a minute to hear of all others: it
 * may have joined just after another member's return was announced, and know only that the member had left.
 *
 * @param timeout the time limit in milliseconds. Default: enough for 1000 members.
 * @returns how many members responded; `some` on timeout, since on a bad network the seed continues by itself.
 */
export async function synchronize(
  seed: View,
  members: readonly JoinedMember[],
  timeout = maxSyncTime,
): Promise<"all" | "some" | "none"> {
  if (members.length === 0) return "all";
  const deadline = Date.now() + Math.min(timeout, maxSyncTime);
  // Connecting may have used up the time.
  const timeLeft = () => Math.max(deadline - Date.now(), 1);
  const readMembers = () => membersSeenBy(seed, timeLeft()).catch(() => undefined);
  let joined = 0;
  const joinAll = async () => {
    for (let start = 0; start < members.length && Date.now() < deadline; start += joinBatchSize) {
      const batch = members.slice(start, start + joinBatchSize);
      joined += await withAgent(seed, (agent) => join(agent, batch, timeLeft())).catch(() => 0);
    }
  };
  const known = await readMembers();
  await joinAll();
  // A second round distributes what the seed has learnt in the first. A member that was listed as absent objects only afterwards.
  const areAllPresent =
    joined === members.length && known?.every(({ status }) => status === "alive");
  if (areAllPresent && isDeepStrictEqual(await readMembers(), known)) return "all";
  await joinAll();
  if (joined === 2 * members.length) return "all";
  return joined > 0 || Date.now() >= deadline ? "some" : "none";
}
