/** Rotates the gossip key of a running cluster. */
import { isDeepStrictEqual } from "node:util";
import type { Engine } from "../../docker/engine.ts";
import { poll } from "../../system/poll.ts";
import { printNote } from "../../output/printable.ts";
import { firstAnswer } from "../../system/run.ts";
import { ownKeyringPath } from "../../serf/config.ts";
import { noKey, parseKeyring } from "../../serf/keyring.ts";
import type { Member } from "../../serf/members.ts";
import type { KeyCommand } from "../../serf/messages.ts";
import { openInContainer, readAgentFile } from "../../serf/open.ts";
import type { SerfRpc } from "../../serf/rpc.ts";
import { type NamedAgent, ownMembers, withOwnership } from "../membership/own.ts";

interface Keyring {
  /** The keys in the file that agents read when they start; empty before the first deployment. */
  readonly keys: readonly string[];
  /** Replaces the keys in that file. */
  readonly write: (keys: readonly string[]) => Promise<void>;
  /** The containers with running agents, in the order in which they are asked. */
  readonly agents: readonly string[];
  /** The same agents with their member names, if they may be advertised. Default: they are not. */
  readonly ownAgents?: readonly NamedAgent[];
  /** The path of an agent's own keyring file in its container. Default: {@link ownKeyringPath}. */
  readonly path?: string;
}

/**
 * Makes a key the only gossip key of a cluster, without any member leaving: all members install the new key, then
 * use it, then remove the others. Each step begins when every member has completed the previous one. An agent that
 * starts in the meantime finds all the keys it needs in the file. The next call continues an interrupted rotation.
 * In a cluster across machines, `checkKeyChange` must allow it first.
 *
 * @throws Error when a member does not answer; then every member keeps all keys.
 */
export async function rotateTo(engine: Engine, key: string, keyring: Keyring): Promise<void> {
  const { write, agents } = keyring;
  if (key === noKey) {
    await write([]);
    return;
  }
  const inUse = await keysInUse(engine, key, keyring);
  const oldKeys = [...new Set([...inUse, ...keyring.keys])].filter((oldKey) => oldKey !== key);
  if (oldKeys.length === 0 && isDeepStrictEqual(keyring.keys, [key])) return;
  // If the agents have only this key, the file was changed and no rotation is needed.
  const isOnlyFileChanged = isDeepStrictEqual(inUse, [key]) && !keyring.keys.includes(key);
  if (oldKeys.length === 0 || agents.length === 0 || isOnlyFileChanged) {
    await write([key]);
    return;
  }
  // A busy agent is slow even for requests that it can answer locally.
  const open = (name: string) => openInContainer(engine, name, { timeout: 30_000 });
  const rpc = (await firstAnswer(agents.slice(0, 5), open))!;
  try {
    const members = await rpc.members();
    const required = reachableMembers(members, keyring);
    const send = (command: KeyCommand, commandKey: string) =>
      sendToAll(rpc, command, commandKey, required);
    const isPrepared =
      keyring.keys[0] === key && oldKeys.every((oldKey) => keyring.keys.includes(oldKey));
    if (!isPrepared) await write([...oldKeys, key]);
    await send("install-key", key);
    await write([key, ...oldKeys]);
    await send("use-key", key);
    for (const oldKey of oldKeys) await send("remove-key", oldKey);
    await write([key]);
    printNote(rotatedNote(members, keyring));
  } finally {
    await rpc.close();
  }
}

/** A machine that was shut down in order looks like one whose stack was destroyed, so it cannot stop a rotation. */
function rotatedNote(members: readonly Member[], { ownAgents = [] }: Keyring): string {
  const left = withOwnership(members, ownAgents).filter(
    ({ isOwn, status }) => isOwn === false && status === "left",
  );
  // The members that a running stack has removed do not return.
  const inUse = members.filter(({ status }) => status === "alive").map(({ address }) => address);
  const absent = new Set(left.map(({ address }) => address)).difference(new Set(inUse));
  if (absent.size === 0) return "The gossip key has rotated; every member uses the new one.";
  return (
    `The gossip key has rotated; every live member uses the new one. The members at ${[...absent].join(", ")} had left, and do ` +
    "not have it. If they return, as after a shutdown, they stay out until you set the new key in their stack and run `up`."
  );
}

/** The keys of an agent that has the desired key, or else the keys of the first agent that responds. */
async function keysInUse(
  engine: Engine,
  key: string,
  { agents, path = ownKeyringPath }: Keyring,
): Promise<readonly string[]> {
  const readKeys = async (name: string) =>
    parseKeyring(await readAgentFile(engine, name, path, 5000).catch(() => undefined));
  const [firstKeys = []] = await Promise.all(agents.slice(0, 1).map(readKeys));
  if (firstKeys.includes(key)) return firstKeys;
  const keyrings = [firstKeys, ...(await Promise.all(agents.slice(1, 5).map(readKeys)))];
  return (
    keyrings.find((keys) => keys.includes(key)) ?? keyrings.find(({ length }) => length > 0) ?? []
  );
}

/** How many members must take part. */
function reachableMembers(members: readonly Member[], { agents, ownAgents = [] }: Keyring): number {
  const error = cutOffError(members, agents, ownAgents);
  if (error !== undefined) throw new Error(notRotated(error));
  return members.filter(({ status }) => status === "alive").length;
}

/**
 * A stopped member gets the key when it starts, but an agent that is running and cut off would come back with a key that
 * is no longer in use.
 *
 * @returns the rest of a sentence.
 */
export function cutOffError(
  members: readonly Member[],
  agents: readonly string[],
  ownAgents: readonly NamedAgent[],
): string | undefined {
  const unreachable = ownMembers(members, ownAgents)
    .filter(({ name, status }) => status === "failed" && agents.includes(name))
    .map(({ name }) => name);
  if (unreachable.length === 0) return undefined;
  return (
    `${unreachable.join(", ")} is running but the cluster cannot reach it. A new gossip key would lock it out, so repair its ` +
    `network, or run \`docker restart ${unreachable.join(" ")}\`, and then try again`
  );
}

export function notRotated(reason: string): string {
  return `The gossip key was not rotated, because ${reason}.`;
}

const stepDescriptions: Readonly<Record<KeyCommand, string>> = {
  "install-key": "installed the new key",
  "use-key": "switched to the new key",
  "remove-key": "removed an old key",
};

/** Messages can be lost, so the members are asked three times; every step can be repeated safely. */
async function sendToAll(
  rpc: SerfRpc,
  command: KeyCommand,
  key: string,
  required: number,
): Promise<void> {
  const send = async () => {
    // Serf counts the members that it considers alive, so a member that has failed since then would not be counted.
    const { members: alive, answered, failures } = await rpc.changeKeys(command, key, required);
    const members = Math.max(alive, required);
    const isComplete = answered >= members && failures.length === 0;
    return { members, answered, failures, isComplete };
  };
  const { members, answered, failures, isComplete } = await poll(send, {
    until: ({ isComplete }) => isComplete,
    attempts: 3,
    interval: 1000,
  });
  if (isComplete) return;
  const errors = failures.map(({ member, error }) => `\n  ${member}: ${error}`);
  const unreachable = (await rpc.members())
    .filter(({ status }) => status !== "alive" && status !== "left")
    .map(({ name, status }) => `\n  ${name} is ${status}`);
  throw new Error(
    `The gossip key was not rotated completely: ${answered - failures.length} of ${members} members have ` +
      `${stepDescriptions[command]}. All keys stay valid until the next \`up\`, which continues the rotation.` +
      [...errors, ...unreachable].join(""),
  );
}
