/** Brings the configuration files and the keys of agents in containers up to date, while the agents run. */
import { basename } from "node:path";
import { isDeepStrictEqual } from "node:util";
import {
  configFile,
  groupConfig,
  keyringPath,
  tokenPath,
  type GroupConfig,
  ownKeyringPath,
} from "../../serf/config.ts";
import { keyringFile, keysIn, type SealedPart, sealFile, sealOf } from "../../serf/keyring.ts";
import { groupLabel, type Labels } from "../../naming/labels.ts";
import { readFiles, withWriter, type WriterArgs, writeFiles } from "../containers/configVolume.ts";
import { reloadAgent } from "../containers/lifecycle.ts";
import { execute } from "../../docker/exec.ts";
import { agentsThatRun, type FoundContainer } from "../../docker/found.ts";
import { listContainers } from "../../docker/inventory.ts";
import { tell } from "../../host/printable.ts";
import { firstAnswer, pause } from "../../host/run.ts";
import type { KeyCommand } from "../../serf/messages.ts";
import { openInContainer } from "../../serf/open.ts";
import type { SerfRpc } from "../../serf/rpc.ts";

export interface ConfigurationsInput extends WriterArgs {
  /** Which configurations these are. `members` is written first, and includes the keys. */
  readonly part: SealedPart;
  readonly labels: Labels;
  readonly fleets: readonly GroupConfig[];
  /** A new generation has all files and keys checked again; see `lib/cluster/observe/generations.ts`. */
  readonly generation: string;
}

/** What the agents share, and nobody else may read. */
export interface Secrets {
  readonly gossipKey: string;
  readonly rpcToken: string;
}

/**
 * Writes the files that are not up to date, and has running agents reload them. With the part `members` the RPC token is
 * written as well, and the gossip key is rotated if it differs.
 *
 * Files of removed groups stay until the volume is removed: through the engine's API, files can be written into a volume
 * but not deleted.
 *
 * @returns how many configurations were written.
 */
export async function updateConfigurations(
  input: ConfigurationsInput,
  { gossipKey, rpcToken }: Secrets,
): Promise<number> {
  const { part, fleets, labels, generation } = input;
  const hasKeys = part === "members";
  const [token, keyring] = [basename(tokenPath), basename(keyringPath)];
  const configs = new Map(
    fleets.map(({ group, place, ...conduct }) => [
      configFile(group),
      groupConfig(conduct, rpcToken, place),
    ]),
  );
  const readBy = (agent: FoundContainer) => configFile(agent.labels[groupLabel] ?? "");
  const names = [...configs.keys(), ...(hasKeys ? [token, keyring] : [])];
  const sealed = (files: ReadonlyMap<string, string>) =>
    [sealFile(part), sealOf(files, names, generation)] as const;
  return await withWriter(input, async (writer) => {
    const [found, agents] = await Promise.all([readFiles(writer), runningAgents(labels)]);
    const isRead = agents.some((agent) => hasKeys || configs.has(readBy(agent)));
    if (!isRead && !found.has(sealFile(part))) {
      // No agent can read one file before the others, so a single request writes all of them.
      const files = new Map(configs);
      if (hasKeys) files.set(token, rpcToken).set(keyring, keyringFile([gossipKey]));
      await writeFiles(writer, [...files, sealed(files)]);
      return configs.size;
    }
    const changed = new Map([...configs].filter(([file, content]) => found.get(file) !== content));
    const files = new Map(changed);
    if (hasKeys) files.set(token, rpcToken);
    await writeFiles(writer, files);
    const running = await runningAgents(labels);
    const affected = running.filter((agent) => changed.has(readBy(agent)));
    await Promise.all(affected.map(({ name }) => reloadAgent(name)));
    if (hasKeys) {
      await rotateTo(gossipKey, {
        keys: keysIn(found.get(keyring)),
        write: (keys) => writeFiles(writer, [[keyring, keyringFile(keys)]]),
        agents: running.map(({ name }) => name),
      });
    }
    await writeFiles(writer, [sealed(await readFiles(writer))]);
    return changed.size;
  });
}

async function runningAgents(labels: Labels): Promise<FoundContainer[]> {
  return agentsThatRun(await listContainers({ ...labels }));
}

interface Keyring {
  /** The keys in the file that agents read when they start; empty before the first deployment. */
  readonly keys: readonly string[];
  /** Replaces the keys in that file. */
  readonly write: (keys: readonly string[]) => Promise<void>;
  /** The containers with running agents, in the order in which they are asked. */
  readonly agents: readonly string[];
  /** An agent's own file with its keys, in its container. Default: {@link ownKeyringPath}. */
  readonly path?: string;
}

/**
 * Makes a key the only gossip key of a cluster, without any member leaving: all members install the new key, then
 * use it, then remove the others. Each step begins when every member has completed the previous one. An agent that
 * starts in the meantime finds all the keys it needs in the file. The next call continues an interrupted rotation.
 *
 * @throws Error when a member does not answer; then every member keeps all keys.
 */
export async function rotateTo(key: string, keyring: Keyring): Promise<void> {
  const { write, agents } = keyring;
  const inUse = await keysInUse(key, keyring);
  const others = [...new Set([...inUse, ...keyring.keys])].filter((other) => other !== key);
  if (others.length === 0 && isDeepStrictEqual(keyring.keys, [key])) return;
  // If the agents have only this key, it is the file that was changed.
  const isFileAlone = isDeepStrictEqual(inUse, [key]) && !keyring.keys.includes(key);
  if (others.length === 0 || agents.length === 0 || isFileAlone) {
    await write([key]);
    return;
  }
  // A busy agent takes long even for what it can answer by itself.
  const open = (name: string) => openInContainer(name, { timeout: 30_000 });
  const rpc = (await firstAnswer(agents.slice(0, 5), open))!;
  try {
    const required = await reachableMembers(rpc, agents);
    const send = (command: KeyCommand, which: string) => sendToAll(rpc, command, which, required);
    const isPrepared =
      keyring.keys[0] === key && others.every((other) => keyring.keys.includes(other));
    if (!isPrepared) await write([...others, key]);
    await send("install-key", key);
    await write([key, ...others]);
    await send("use-key", key);
    for (const other of others) await send("remove-key", other);
    await write([key]);
  } finally {
    await rpc.close();
  }
  tell("The gossip key has rotated; every member uses the new one.");
}

/** The keys of an agent that has the wanted key, else those of the first agent that answers. */
async function keysInUse(
  key: string,
  { agents, path = ownKeyringPath }: Keyring,
): Promise<readonly string[]> {
  const read = async (name: string) =>
    keysIn(await execute(name, ["cat", path], 5000).catch(() => undefined));
  const [first = []] = await Promise.all(agents.slice(0, 1).map(read));
  if (first.includes(key)) return first;
  const found = [first, ...(await Promise.all(agents.slice(1, 5).map(read)))];
  return found.find((keys) => keys.includes(key)) ?? found.find(({ length }) => length > 0) ?? [];
}

/**
 * How many members must take part. A stopped member gets the key when it starts, but an agent that is running and
 * cut off would come back with a key that nobody uses any more.
 */
async function reachableMembers(rpc: SerfRpc, agents: readonly string[]): Promise<number> {
  const members = await rpc.members();
  const lost = members
    .filter(({ name, status }) => status === "failed" && agents.includes(name))
    .map(({ name }) => name);
  if (lost.length > 0) {
    throw new Error(
      `The gossip key was not rotated, because ${lost.join(", ")} is running but the cluster cannot reach it. ` +
        `Repair its network, or run \`docker restart ${lost.join(" ")}\`, and then run \`up\` again.`,
    );
  }
  return members.filter(({ status }) => status === "alive").length;
}

const steps: Readonly<Record<KeyCommand, string>> = {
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
  for (let attempt = 1; ; attempt++) {
    // Serf counts the members that it considers alive, so a member that has failed since then would not be counted.
    const { members: alive, answered, faults } = await rpc.changeKeys(command, key, required);
    const members = Math.max(alive, required);
    if (answered >= members && faults.length === 0) return;
    if (attempt === 3) {
      const errors = faults.map(({ member, fault }) => `\n  ${member}: ${fault}`);
      const lost = (await rpc.members())
        .filter(({ status }) => status !== "alive" && status !== "left")
        .map(({ name, status }) => `\n  ${name} is ${status}`);
      throw new Error(
        `The gossip key was not rotated completely: ${answered - faults.length} of ${members} members have ` +
          `${steps[command]}. All keys stay valid until the next \`up\`, which continues the rotation.` +
          [...errors, ...lost].join(""),
      );
    }
    await pause(1000);
  }
}
