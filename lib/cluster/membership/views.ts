import { readFile } from "node:fs/promises";
import { agentFiles } from "../../serf/process.ts";
import type { Member } from "../../serf/members.ts";
import type { Names } from "../../naming/names.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { type NamedEngine, onEngine } from "../../docker/scope.ts";
import { openInContainer, toHostAgent } from "../../serf/open.ts";
import { SerfRpc } from "../../serf/rpc.ts";

/** An agent whose view of the cluster can be read: one in a container, or the host's as a process. */
export type View =
  | {
      readonly kind: "container";
      readonly name: string;
      /** Its engine, if the stack has several. */
      readonly engine?: NamedEngine;
    }
  | HostView;

export interface HostView {
  readonly kind: "host";
  readonly name: string;
  /** The folder of the agent's files, which include the RPC token. */
  readonly dir: string;
  /** The loopback port of its RPC. */
  readonly rpcPort: number;
}

export function viewThrough({ name, engine }: Pick<FoundContainer, "name" | "engine">): View {
  return { kind: "container", name, ...(engine && { engine }) };
}

/** The host's agent of a stack, where that is a process. */
export function hostView({ host, hostAgentDir }: Names, rpcPort: number): HostView {
  return { kind: "host", name: host, dir: hostAgentDir, rpcPort };
}

const connections = new Map<string, Promise<SerfRpc>>();

/**
 * Asks a view's agent. The connection is kept for the next question, but does not keep this process running.
 *
 * @param timeout milliseconds for each step of connecting. Default: 10,000.
 * @throws RpcError or EngineError when the agent does not answer or refuses.
 */
export async function ask<T>(
  view: View,
  question: (agent: SerfRpc) => Promise<T>,
  timeout?: number,
): Promise<T> {
  return await question(await connection(view, timeout));
}

/** The members in a view. Errors as of {@link ask}. */
export function membersSeenBy(view: View, timeout?: number): Promise<Member[]> {
  return ask(view, (agent) => agent.members({}, timeout), timeout);
}

export async function closeViews(): Promise<void> {
  const open = await Promise.allSettled(connections.values());
  connections.clear();
  const agents = open.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
  await Promise.all(agents.map((agent) => agent.close()));
}

async function connection(view: View, timeout?: number): Promise<SerfRpc> {
  const key = JSON.stringify(view);
  const known = connections.get(key);
  if (known === undefined) {
    const fresh = connect(view, timeout);
    connections.set(key, fresh);
    return await fresh;
  }
  const agent = await known.catch(() => undefined);
  if (agent !== undefined && !agent.isOver) return agent;
  if (connections.get(key) === known) connections.delete(key);
  return await connection(view, timeout);
}

async function connect(view: View, timeout?: number): Promise<SerfRpc> {
  const { name } = view;
  if (view.kind === "container") {
    return await onEngine(view.engine, () => openInContainer(name, { timeout }));
  }
  const token = await readFile(agentFiles(view.dir).token, "utf8");
  return await SerfRpc.open(toHostAgent(view.rpcPort), { name, token, timeout });
}

/** Milliseconds between two attempts. The agents try by themselves once a second and get a chance first. */
export const healInterval = 3000;

/** Milliseconds in which 1000 members can be synchronized. */
const synchronization = 20_000;

/**
 * How many members an agent is asked to join by one request. It tries them one after the other, for seconds each if they do
 * not answer, also when nobody waits for it any more; until then it joins nobody else.
 */
const atOnce = 10;

/**
 * Makes an agent join a few members that it should see but does not. A replaced seed knows no members, and the
 * others, which saw it leave, do not look for it. One member that answers is enough, since it tells the seed about
 * all others. And a member that has seen another fail accepts its replacement only after the replacement has heard
 * of that failure, which takes up to half a minute without a join.
 *
 * @param addresses `host:port` of the missing members. It is no error if none of them answers.
 */
export async function joinFew(view: View, addresses: readonly string[]): Promise<void> {
  if (addresses.length === 0) return;
  const some = addresses.slice(0, 3);
  await ask(view, (agent) => agent.join(some, 5000), 5000).catch(() => undefined);
}

/**
 * Makes the seed exchange its full state with every member. Agents that started before the seed would try again only a
 * second later. And with gossip alone it can take half a minute until a member whose view is not checked has heard of all
 * others: it may have joined just after another one's return was announced, and know only of that one's earlier departure.
 *
 * @param time the most milliseconds to take. Default: enough for 1000 members.
 * @returns who has answered; `some` if the time is used up: on a bad network the seed continues by itself.
 */
export async function synchronize(
  seed: View,
  addresses: readonly string[],
  time = synchronization,
): Promise<"all" | "some" | "none"> {
  if (addresses.length === 0) return "all";
  // The first round collects state, and the second one distributes it.
  const rounds = [...addresses, ...addresses];
  const limit = Date.now() + Math.min(time, synchronization);
  let joined = 0;
  for (let next = 0; next < rounds.length && Date.now() < limit; next += atOnce) {
    const some = rounds.slice(next, next + atOnce);
    joined += await ask(seed, (agent) => agent.join(some, limit - Date.now())).catch(() => 0);
  }
  if (joined === rounds.length) return "all";
  return joined > 0 || Date.now() >= limit ? "some" : "none";
}
