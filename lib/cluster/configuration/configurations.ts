/** Updates the configuration files and gossip keys of agents in containers while the agents keep running. */
import { randomUUID } from "node:crypto";
import { basename } from "node:path";
import type { Engine } from "../../docker/engine.ts";
import {
  configFile,
  editionFile,
  keyringPath,
  templatesFile,
  tokenPath,
  type GroupConfig,
} from "../../serf/config.ts";
import {
  intactGeneration,
  keyringFile,
  noKey,
  parseKeyring,
  type SealedPart,
  sealFile,
  createSeal,
} from "../../serf/keyring.ts";
import { groupLabel, type Labels } from "../../naming/labels.ts";
import {
  outdatedFiles,
  readConfigEntries,
  readConfigVolume,
  removeEditions,
  withWriter,
  type WriterArgs,
  writeConfigVolume,
} from "../containers/configVolume.ts";
import { abandonedFiles } from "../../migrations/balancerFiles.ts";
import { runningAgentContainers, type FoundContainer } from "../../docker/found.ts";
import { listContainers } from "../../docker/inventory.ts";
import { checkKeyChange } from "../keys/keyChange.ts";
import { namedAgent, suffixesOf } from "../membership/own.ts";
import { provideEdition, unusedEditions, volumeFilesOf } from "../editions/volume.ts";
import { type Configurations, filesFor } from "./files.ts";
import { reloadAgents } from "./reload.ts";
import { awaitTagRemoval } from "./removedTags.ts";
import { notRotated, rotateTo } from "../keys/rotation.ts";

export interface ConfigurationsInput extends WriterArgs, Configurations {
  /** Which set of configurations to write. `members` is written first, and includes the keys. */
  readonly part: SealedPart;
  readonly labels: Labels;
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
  engine: Engine,
  input: ConfigurationsInput,
  { gossipKey, rpcToken }: Secrets,
): Promise<number> {
  const { part, groupConfigs, labels, generation } = input;
  const hasKeys = part === "members";
  const [tokenName, keyringName] = [basename(tokenPath), basename(keyringPath)];
  const configs = new Set(groupConfigs.map(({ group }) => configFile(group)));
  const configFileOf = (agent: FoundContainer) => configFile(agent.labels[groupLabel] ?? "");
  return await withWriter(engine, input, async (writer) => {
    const [entries, agents] = await Promise.all([
      readConfigEntries(engine, writer),
      runningAgents(engine, labels),
    ]);
    const existingFiles = volumeFilesOf(entries);
    const edition = await provideEdition(engine, writer, existingFiles, groupConfigs[0]?.edition);
    // Only one part seals the edition, because the seal of a removed host agent is never renewed.
    const sealedEdition = new Map(
      hasKeys && edition ? [[edition, groupConfigs[0]!.edition!.hash]] : [],
    );
    const files = filesFor(input, rpcToken, edition, existingFiles);
    const fileNames = [
      ...files.keys(),
      ...sealedEdition.keys(),
      ...(hasKeys ? [tokenName, keyringName] : []),
    ];
    const sealEntry = (written: ReadonlyMap<string, string>) =>
      [
        sealFile(part),
        createSeal(new Map([...written, ...sealedEdition]), fileNames, generation),
      ] as const;
    const hasReaders = agents.some((agent) => hasKeys || configs.has(configFileOf(agent)));
    if (!hasReaders && !existingFiles.has(sealFile(part))) {
      // No agent can read one file before the others, so a single request writes all of them.
      if (hasKeys) files.set(tokenName, rpcToken).set(keyringName, keyringFile([gossipKey]));
      // Tells the members that retained data is another stack's; see docker/member/internal/agent/retained.go.
      if (hasKeys) files.set("stack-id", randomUUID());
      await writeConfigVolume(engine, writer, [...files, sealEntry(files)]);
      return configs.size;
    }
    // Without an intact seal, an interrupted run may have written files that no agent has reloaded.
    const isCurrent = (config: GroupConfig) =>
      intactGeneration(existingFiles, part) !== undefined &&
      [configFile(config.group), templatesFile(config)[0], editionFile(config.group)].every(
        (file) => existingFiles.get(file) === files.get(file),
      );
    const changed = groupConfigs
      .filter((config) => !isCurrent(config))
      .map(({ group }) => configFile(group));
    const keyring = existingFiles.get(keyringName);
    if (hasKeys) files.set(tokenName, rpcToken);
    if (hasKeys && keyring !== undefined) files.set(keyringName, keyring);
    const erased = await abandonedFiles(engine, input.volumes, existingFiles);
    await writeConfigVolume(engine, writer, outdatedFiles(new Map([...erased, ...files]), entries));
    const running = await runningAgents(engine, labels);
    const affected = running.filter((agent) => changed.includes(configFileOf(agent)));
    await reloadAgents(affected);
    await awaitTagRemoval(
      engine,
      affected.map((agent) => ({
        ...namedAgent(agent),
        before: existingFiles.get(configFileOf(agent)),
        after: files.get(configFileOf(agent)),
      })),
    );
    if (hasKeys) {
      const unused = unusedEditions(existingFiles).filter((name) => name !== edition);
      await removeEditions(engine, input, unused);
      await rotateTo(engine, gossipKey, {
        keys: parseKeyring(keyring),
        write: (keys) => writeConfigVolume(engine, writer, [[keyringName, keyringFile(keys)]]),
        agents: await agentsToRotate(gossipKey, running, groupConfigs[0]?.peers),
        ownAgents: running.map(namedAgent),
      });
    }
    // A rotation has changed the keyring.
    const written = hasKeys ? await readConfigVolume(engine, writer) : files;
    await writeConfigVolume(engine, writer, [sealEntry(written)]);
    return changed.length;
  });
}

/** The cluster may have changed since the preflight, which also does not know every key. */
async function agentsToRotate(
  key: string,
  running: readonly FoundContainer[],
  peers: readonly string[] | undefined,
): Promise<readonly string[]> {
  const isShared = key !== noKey && suffixesOf(running.map(namedAgent)).length > 0;
  if (!isShared) return running.map(({ name }) => name);
  const { agents, refusal } = await checkKeyChange(key, running, peers);
  if (refusal !== undefined) throw new Error(notRotated(refusal));
  return agents;
}

async function runningAgents(engine: Engine, labels: Labels): Promise<FoundContainer[]> {
  return runningAgentContainers(await listContainers(engine, labels));
}
