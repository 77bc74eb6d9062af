/** `npm run rotate-key`: replaces the gossip key while all members keep running. */
import { existsSync } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { checkKeyChange, listKeysCommand } from "../lib/cluster/keys/keyChange.ts";
import { notRotated } from "../lib/cluster/keys/rotation.ts";
import { readRecordedState } from "../lib/cluster/state/recorded.ts";
import { taskKeyringPath } from "../lib/cluster/swarm/description.ts";
import { type FoundContainer, runningAgentContainers } from "../lib/docker/found.ts";
import { listContainers } from "../lib/docker/inventory.ts";
import { ownCommand, upCommand } from "../lib/output/advice.ts";
import { UserError } from "../lib/system/errors.ts";
import { print } from "../lib/output/printable.ts";
import { stackFileOf } from "../lib/pulumi/projectFiles.ts";
import { firstAnswer } from "../lib/system/run.ts";
import { keyringPath } from "../lib/serf/config.ts";
import { newKey } from "../lib/serf/keyring.ts";
import { readAgentFile } from "../lib/serf/open.ts";
import { replaceFile } from "../lib/system/writtenFiles.ts";
import { serfCommands } from "./commandLines/cluster.ts";
import { hasPendingKeyChange } from "./rotateKey/otherChanges.ts";
import { command } from "./stack/command.ts";
import { recover } from "./stack/recovery.ts";
import { refuseLargeConfig } from "./stack/settings.ts";
import { runPulumi } from "./backend/runPulumi.ts";
import { ownerOf } from "./stack/owner.ts";
import { notUpError, refuseUnusable } from "./stack/refusals.ts";
import { readState, type Stack } from "./stack/state.ts";
import { bringUp } from "./start/up.ts";

await command(serfCommands.rotateKey, async (initial) => {
  const { stack, settings, resources } = initial;
  // Any backend but the embedded one keeps the record of a stack that was stopped.
  if (!readRecordedState(resources).hasResources) throw notUpError(stack);
  if (!settings.encryptGossip) {
    throw new UserError("encryptGossip is false, so the stack has no key to rotate.");
  }
  const target = await initial.withTools();
  await refuseLargeConfig(stack, target.env);
  await recover(target);
  // The members have to agree on a key before the next rotation.
  if (await hasPendingKeyChange(target)) {
    const code = await bringUp(target);
    if (code !== 0) return code;
    const updated = { ...target, ...(await readState(stack, target.env)) };
    refuseUnusable(updated);
    const [previousKey, currentKey] = [initial, updated].map(
      (state) => readRecordedState(state.resources).declared.storage?.gossipKey,
    );
    if (previousKey !== undefined && currentKey !== previousKey) {
      print("\nThis has completed an earlier change of the key. Run it again for another key.");
      await adviseOtherStacks(target);
      return 0;
    }
  }
  const key = newKey();
  await refuseUnlessPossible(target, key);
  const code = await deployKey(target, key);
  if (code === 0) await adviseOtherStacks(target);
  return code;
});

async function runningAgents(target: Stack): Promise<FoundContainer[]> {
  return runningAgentContainers(await listContainers(target.engine, ownerOf(target).labels));
}

async function refuseUnlessPossible(target: Stack, key: string): Promise<void> {
  if (readRecordedState(target.resources).hasServices) return;
  const { agents, refusal } = await checkKeyChange(key, await runningAgents(target)).catch(
    (error: unknown) => {
      throw new UserError(notRotated(`no agent answers (${(error as Error).message})`));
    },
  );
  if (refusal !== undefined) throw new UserError(notRotated(refusal));
  if (agents.length > 0 || !target.settings.isSet("advertise")) return;
  throw new UserError(
    notRotated(`no member runs that could pass it on; run ${upCommand(target.stack)} first`),
  );
}

/**
 * Requests a new key in the stack's file, and runs `up`. If that fails before the rotation has begun, the request is withdrawn.
 *
 * @param key not used if the stack generates its keys.
 */
async function deployKey(target: Stack, key: string): Promise<number> {
  const { stack, settings, resources, env } = target;
  const file = stackFileOf(stack);
  const read = async () => (existsSync(file) ? await readFile(file) : undefined);
  const previous = await read();
  const setArgs = ["config", "set", "--stack", stack];
  const rotationIn = (state: Pick<Stack, "resources">) =>
    readRecordedState(state.resources).declared.keyRotation;
  let hasBegun: () => Promise<boolean>;
  if (settings.isSet("gossipKey")) {
    await runPulumi([...setArgs, "--secret", "gossipKey"], env, { input: key });
    print(`${file} has a new gossipKey.`);
    hasBegun = () => mayHaveKey(target, key);
  } else {
    // The file may predate the last rotation, and reusing that rotation's number would not request a new key.
    const next = Math.max(settings.keyRotation, rotationIn({ resources })) + 1;
    await runPulumi([...setArgs, "keyRotation", String(next)], env);
    print(`${file} has keyRotation: ${next}, which requests a new key.`);
    hasBegun = async () => {
      const state = await readState(stack, env);
      return state.stateError !== undefined || rotationIn(state) !== rotationIn({ resources });
    };
  }
  const requested = await read();
  const withdraw = async () => {
    const isUnedited = String(await read()) === String(requested);
    if (!isUnedited || (await hasBegun().catch(() => true))) {
      print(`${file} keeps the new key's setting, and ${upCommand(stack)} completes the rotation.`);
      return;
    }
    await (previous === undefined ? rm(file) : replaceFile(file, previous));
    print(`The gossip key was not rotated, and ${file} is as it was before.`);
  };
  let code = 1;
  try {
    return (code = await bringUp(target));
  } finally {
    if (code !== 0) await withdraw();
  }
}

/** A rotation first writes the key into the stack's keyring, or for Swarm services into those of the tasks. */
async function mayHaveKey(target: Stack, key: string): Promise<boolean> {
  const path = readRecordedState(target.resources).hasServices ? taskKeyringPath : keyringPath;
  const keyring = await firstAnswer(await runningAgents(target), ({ engine, name }) =>
    readAgentFile(engine, name, path),
  );
  return !keyring || keyring.includes(key);
}

async function adviseOtherStacks(target: Stack): Promise<void> {
  const { stack, settings } = target;
  if (!settings.isSet("advertise")) return;
  const [agent] = await runningAgents(target);
  const copy = ownCommand("pulumi", `config cp --stack ${stack} --dest OTHER gossipKey`);
  print(
    "\nThe live members above have the new key. Set it as gossipKey in each other stack of the cluster, whose next `up` is " +
      `refused until then. ${listKeysCommand(agent!)} prints it.` +
      (settings.isSet("gossipKey") ? ` For a stack of this project, run ${copy}.` : ""),
  );
}
