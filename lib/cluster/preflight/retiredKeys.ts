/** A key is often rotated because it has leaked, and a reverted stack file would bring it back. So the state remembers their hashes. */
import { createHash } from "node:crypto";
import { runningAgentContainers } from "../../docker/found.ts";
import { byUsage, setAdvice } from "../../output/advice.ts";
import { clusterSecretsType, keyRotationType, storageType } from "../../naming/resourceTypes.ts";
import { noKey, setKeyCommand } from "../../serf/keyring.ts";
import type { DesiredStack } from "../desiredStack.ts";
import { readLeadingView } from "../membership/agentView.ts";
import { probeKeys } from "../membership/failedMembers.ts";
import type { ObservedCluster } from "../observe/observedCluster.ts";
import { commandInputs } from "../state/commands.ts";
import type { RecordedState } from "../state/recorded.ts";
import { listKeysCommand } from "../keys/keyChange.ts";
import { listedKeyHashes } from "../../migrations/retiredKeysFile.ts";

type KeyedStack = Pick<DesiredStack, "settings" | "recorded" | "engines">;

const fingerprintOf = (key: string): string => createHash("sha256").update(key).digest("hex");

/**
 * The keys that the commands which rotate them have completed.
 *
 * @param engine default: those of all engines.
 */
function writtenKeys({ resources }: RecordedState, engine?: string): string[] {
  const written = commandInputs(resources, storageType, { engine }).map(
    ({ gossipKey }) => gossipKey,
  );
  return [...written, ...commandInputs(resources, keyRotationType)];
}

/** Without the placeholder for unencrypted gossip. */
function deployedKeys(recorded: RecordedState, engine?: string): string[] {
  return writtenKeys(recorded, engine).filter((key) => key !== noKey);
}

/** The hashes of all keys that the stack has had. They depend on the state alone, so that a saved plan applies. */
export function usedKeys(recorded: RecordedState): string[] {
  const { outputs } = recorded.resources.find(({ type }) => type === clusterSecretsType) ?? {};
  const earlier = (outputs?.["usedKeys"] ?? []) as readonly string[];
  return [...new Set([...earlier, ...deployedKeys(recorded).map(fingerprintOf)])];
}

/** A key stays the present one until its rotation is complete, so that an interrupted rotation can be taken back. */
function isRetired(
  key: string,
  { recorded, engines }: KeyedStack,
  listed: readonly string[],
): boolean {
  // An interrupted destroy may have left only the hashes. A complete one forgets them too.
  if (writtenKeys(recorded).length === 0) return false;
  // The first engine rotates the key. The others only write it afterwards.
  const rotated = deployedKeys(recorded, engines[0].name);
  const present = rotated.length > 0 ? rotated : deployedKeys(recorded);
  const hashes = [...usedKeys(recorded), ...listed];
  return !present.includes(key) && hashes.includes(fingerprintOf(key));
}

/**
 * Refuses a key that the stack has replaced, unless the cluster that it shares with other stacks uses that key.
 *
 * @param observed undefined in an offline preview.
 */
export async function retiredKeyErrors(
  key: string | undefined,
  stack: KeyedStack,
  observed: ObservedCluster | undefined,
): Promise<string[]> {
  const { advertise, peers, gossipKey, keyRotation } = stack.settings;
  if (key === undefined || !isRetired(key, stack, listedKeyHashes(observed?.files))) return [];
  const running = observed?.members ? runningAgentContainers(observed.inventory.containers) : [];
  const { leader } = (await readLeadingView(running)) ?? {};
  if (advertise !== undefined) {
    // Only the `up` can ask the peers.
    if (observed === undefined || leader?.keys.includes(key)) return [];
    const failed = observed.others?.filter(({ status }) => status === "failed") ?? [];
    const answers = leader ? [...(await probeKeys(leader, failed, peers)).values()] : [];
    if (answers.some((usesKey) => usesKey(key))) return [];
  }
  const newKeyAdvice =
    gossipKey === undefined
      ? `${setAdvice("keyRotation", keyRotation + 1)} for a new key`
      : `set a new key${byUsage(` with ${setKeyCommand()}`, "")}`;
  return [
    "the gossip key is one that an earlier rotation has retired, as after a revert of the stack's configuration, and whoever " +
      `has it could join again; ${newKeyAdvice}, or set gossipKey to the present key, ` +
      (leader ? `which ${listKeysCommand(leader)} prints` : "that of the last `up`"),
  ];
}
