/** Updates the configuration files and gossip keys of agents in containers while the agents keep running. */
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
import {
  isSealed,
  keyringFile,
  parseKeyring,
  type SealedPart,
  sealFile,
  createSeal,
} from "../../serf/keyring.ts";
import { groupLabel, type Labels } from "../../naming/labels.ts";
import { readFiles, withWriter, type WriterArgs, writeFiles } from "../containers/configVolume.ts";
import { reloadAgent } from "../containers/lifecycle.ts";
import { runningAgentContainers, type FoundContainer } from "../../docker/found.ts";
import { listContainers } from "../../docker/inventory.ts";
import { printNote } from "../../host/printable.ts";
import { firstAnswer, pause } from "../../host/run.ts";
import type { KeyCommand } from "../../serf/messages.ts";
import { openInContainer, readAgentFile } from "../../serf/open.ts";
import type { SerfRpc } from "../../serf/rpc.ts";
import { awaitTagRemoval } from "./removedTags.ts";

export interface ConfigurationsInput extends WriterArgs {
  /** Which set of configurations to write. `members` is written first, and includes the keys. */
  readonly part: SealedPart;
  readonly labels: Labels;
  readonly fleets: readonly GroupConfig[];
  /** A new generation triggers a check of all files and keys; see `lib/cluster/observe/generations.ts`. */
  readonly generation: string;
}

/** The secrets that all agents share. */
export interface Secrets {
  readonly gossipKey: string;
  readonly rpcToken: string;
}

/**
 * Writes outdated files, and makes running agents reload them. For the part `members`, also writes the RPC token and
 * rotates the gossip key if it differs.
 *
 * Files of removed groups stay until the volume is removed: the engine's API can write files into a volume, but cannot
 * delete them.
 *
 * @returns how many configurations were written.
 */
export async function updateConfigurations(
  input: ConfigurationsInput,
  { gossipKey, rpcToken }: Secrets,
): Promise<number> {
  const { part, fleets: groupConfigs, labels, generation } = input;
  const hasKeys = part === "members";
  const [tokenName, keyringName] = [basename(tokenPath), basename(keyringPath)];
  const configs = new Map(
    groupConfigs.map(({ group, place: overrides, ...reloadable }) => [
      configFile(group),
      groupConfig(reloadable, rpcToken, overrides),
    ]),
  );
  const configFileOf = (agent: FoundContainer) => configFile(agent.labels[groupLabel] ?? "");
  const fileNames = [...configs.keys(), ...(hasKeys ? [tokenName, keyringName] : [])];
  const sealEntry = (files: ReadonlyMap<string, string>) =>
    [sealFile(part), createSeal(files, fileNames, generation)] as const;
  return await withWriter(input, async (writer) => {
    const [existingFiles, agents] = await Promise.all([readFiles(writer), runningAgents(labels)]);
    const hasReaders = agents.some((agent) => hasKeys || configs.has(configFileOf(agent)));
    if (!hasReaders && !existingFiles.has(sealFile(part))) {
      // No agent can read one file before the others, so a single request writes all of them.
      const files = new Map(configs);
      if (hasKeys) files.set(tokenName, rpcToken).set(keyringName, keyringFile([gossipKey]));
      await writeFiles(writer, [...files, sealEntry(files)]);
      return configs.size;
    }
    // Without an intact seal, an interrupted run may have written files that no agent has reloaded.
    const isCurrent = (file: string) =>
      existingFiles.get(file) === configs.get(file) && isSealed(existingFiles, part);
    const changed = [...configs.keys()].filter((file) => !isCurrent(file));
    // Unchanged files are written too, because earlier versions wrote them with a mode that workloads cannot read.
    const files = new Map(configs);
    const keyring = existingFiles.get(keyringName);
    if (hasKeys) files.set(tokenName, rpcToken);
    if (hasKeys && keyring !== undefined) files.set(keyringName, keyring);
    await writeFiles(writer, files);
    const running = await runningAgents(labels);
    const affected = running.filter((agent) => changed.includes(configFileOf(agent)));
    await Promise.all(affected.map(reloadAgent));
    await awaitTagRemoval(
      affected.map((agent) => ({
        name: agent.name,
        before: existingFiles.get(configFileOf(agent)),
        after: configs.get(configFileOf(agent)),
      })),
    );
    if (hasKeys) {
      await rotateTo(gossipKey, {
        keys: parseKeyring(keyring),
        write: (keys) => writeFiles(writer, [[keyringName, keyringFile(keys)]]),
        agents: running.map(({ name }) => name),
      });
    }
    await writeFiles(writer, [sealEntry(await readFiles(writer))]);
    return changed.length;
  });
}

async function runningAgents(labels: Labels): Promise<FoundContainer[]> {
  return runningAgentContainers(await listContainers({ ...labels }));
}

interface Keyring {
  /** The keys in the file that agents read when they start; empty before the first deployment. */
  readonly keys: readonly string[];
  /** Replaces the keys in that file. */
  readonly write: (keys: readonly string[]) => Promise<void>;
  /** The containers with running agents, in the order in which they are asked. */
  readonly agents: readonly string[];
  /** The path of an agent's own keyring file in its container. Default: {@link ownKeyringPath}. */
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
  const oldKeys = [...new Set([...inUse, ...keyring.keys])].filter((oldKey) => oldKey !== key);
  if (oldKeys.length === 0 && isDeepStrictEqual(keyring.keys, [key])) return;
  // If the agents have only this key, the file was changed and no rotation is needed.
  const isOnlyFileChanged = isDeepStrictEqual(inUse, [key]) && !keyring.keys.includes(key);
  if (oldKeys.length === 0 || agents.length === 0 || isOnlyFileChanged) {
    await write([key]);
    return;
  }
  // A busy agent is slow even for requests that it can answer locally.
  const open = (name: string) => openInContainer(name, { timeout: 30_000 });
  const rpc = (await firstAnswer(agents.slice(0, 5), open))!;
  try {
    const required = await reachableMembers(rpc, agents);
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
  } finally {
    await rpc.close();
  }
  printNote("The gossip key has rotated; every member uses the new one.");
}

/** The keys of an agent that has the desired key, or else the keys of the first agent that responds. */
async function keysInUse(
  key: string,
  { agents, path = ownKeyringPath }: Keyring,
): Promise<readonly string[]> {
  const readKeys = async (name: string) =>
    parseKeyring(await readAgentFile(name, path, 5000).catch(() => undefined));
  const [firstKeys = []] = await Promise.all(agents.slice(0, 1).map(readKeys));
  if (firstKeys.includes(key)) return firstKeys;
  const keyrings = [firstKeys, ...(await Promise.all(agents.slice(1, 5).map(readKeys)))];
  return (
    keyrings.find((keys) => keys.includes(key)) ?? keyrings.find(({ length }) => length > 0) ?? []
  );
}

/**
 * How many members must take part. A stopped member gets the key when it starts, but an agent that is running and
 * cut off would come back with a key that is no longer in use.
 */
async function reachableMembers(rpc: SerfRpc, runningNames: readonly string[]): Promise<number> {
  const members = await rpc.members();
  const unreachable = members
    .filter(({ name, status }) => status === "failed" && runningNames.includes(name))
    .map(({ name }) => name);
  if (unreachable.length > 0) {
    throw new Error(
      `The gossip key was not rotated, because ${unreachable.join(", ")} is running but the cluster cannot reach it. ` +
        `Repair its network, or run \`docker restart ${unreachable.join(" ")}\`, and then run \`up\` again.`,
    );
  }
  return members.filter(({ status }) => status === "alive").length;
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
  for (let attempt = 1; ; attempt++) {
    // Serf counts the members that it considers alive, so a member that has failed since then would not be counted.
    const { members: alive, answered, failures } = await rpc.changeKeys(command, key, required);
    const members = Math.max(alive, required);
    if (answered >= members && failures.length === 0) return;
    if (attempt === 3) {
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
    await pause(1000);
  }
}
