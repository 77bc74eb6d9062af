import { basename, dirname } from "node:path";
import type { FoundContainer } from "../../docker/found.ts";
import { firstAnswer, mapParallel } from "../../system/run.ts";
import { configFolder, keyringPath, ownKeyringPath } from "../../serf/config.ts";
import { parseKeyring } from "../../serf/keyring.ts";
import type { Member } from "../../serf/members.ts";
import { openWithFiles } from "../../serf/open.ts";
import { hasWorkload } from "../containers/readiness.ts";
import { type NamedAgent, namedAgent, otherMembers, ownMembers } from "./own.ts";

/** What the agent in a container knows. */
export interface AgentView extends Pick<FoundContainer, "name" | "engine" | "labels"> {
  readonly members: readonly Member[];
  /** The encrypting one first. */
  readonly keys: readonly string[];
  /** The configuration files on the agent's Docker engine, by name. */
  readonly files: ReadonlyMap<string, string>;
}

/** @param timeout milliseconds until the agent must answer. */
export async function readAgentView(
  { name, engine, labels }: FoundContainer,
  timeout: number,
): Promise<AgentView> {
  const paths = [configFolder, ownKeyringPath];
  const { rpc, files } = await openWithFiles(engine, name, paths, { timeout });
  try {
    const keyring = files.get(ownKeyringPath);
    if (keyring === undefined) throw new Error(`${name} has no ${ownKeyringPath}`);
    const configs = [...files].filter(([path]) => dirname(path) === configFolder);
    return {
      name,
      engine,
      labels,
      members: await rpc.members(),
      keys: parseKeyring(keyring),
      files: new Map(configs.map(([path, content]) => [basename(path), content])),
    };
  } finally {
    void rpc.close();
  }
}

/** The keys with which the stack's members start. */
export function declaredKeys({ files }: AgentView): readonly string[] {
  return parseKeyring(files.get(basename(keyringPath)));
}

export function undeclaredKeys(view: AgentView): string[] {
  return view.keys.filter((key) => !declaredKeys(view).includes(key));
}

/** Whether each of two agents has the key with which the other encrypts. */
export function canTalk(keys: readonly string[], otherKeys: readonly string[]): boolean {
  const understands = (own: readonly string[], [key]: readonly string[]) =>
    key === undefined ? own.length === 0 : own.includes(key);
  return understands(keys, otherKeys) && understands(otherKeys, keys);
}

/**
 * The view that counts if an advertising stack has split, as when some of its members have missed a key rotation: one with a live
 * member of another stack, or else the one with the most live members. An agent beside a workload does not count while it knows
 * no member and has an undeclared key, since it has a random one until its workload starts; see docker/member/internal/keyring/isolation.go.
 */
export function leadingView(
  views: readonly AgentView[],
  agents: readonly NamedAgent[],
): AgentView | undefined {
  const alive = ({ members }: AgentView) => members.filter(({ status }) => status === "alive");
  const joined = views.filter(
    (view) => !hasWorkload(view) || view.members.length > 1 || undeclaredKeys(view).length === 0,
  );
  return (
    joined.find((view) => otherMembers(alive(view), agents).length > 0) ??
    joined.toSorted((a, b) => alive(b).length - alive(a).length)[0]
  );
}

/**
 * The {@link leadingView}, and the containers whose agents cannot talk to its agent because of their keys.
 *
 * @param running the stack's containers with running agents.
 * @throws Error if none of the first few agents answers.
 */
export async function readLeadingView(
  running: readonly FoundContainer[],
): Promise<{ readonly leader: AgentView; readonly lockedOut: readonly string[] } | undefined> {
  const named = running.map(namedAgent);
  // A busy agent is slow even for requests that it can answer locally.
  const first = await firstAnswer(running.slice(0, 5), (agent) => readAgentView(agent, 30_000));
  if (first === undefined) return undefined;
  // The first view stands for all members that it sees.
  const seen = ownMembers(first.members, named).filter(({ status }) => status === "alive");
  const views = new Map(seen.map(({ name }) => [name, first]));
  await mapParallel(running, 16, async (agent) => {
    if (views.has(agent.name)) return;
    const view = await readAgentView(agent, 5000).catch(() => undefined);
    if (view !== undefined) views.set(agent.name, view);
  });
  const leader = leadingView([...new Set([first, ...views.values()])], named);
  if (leader === undefined) return undefined;
  const lockedOut = [...views].filter(([, { keys }]) => !canTalk(keys, leader.keys));
  return { leader, lockedOut: lockedOut.map(([name]) => name) };
}
