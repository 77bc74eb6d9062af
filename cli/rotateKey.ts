/** `npm run rotate-key`: replaces the gossip key while all members keep running. */
import { existsSync } from "node:fs";
import { newKey } from "../lib/serf/keyring.ts";
import { runsInAnotherFolder } from "../lib/serf/process.ts";
import { namesOf, project } from "../lib/naming/names.ts";
import { stackFileOf } from "../lib/host/projectFiles.ts";
import { command } from "./support/stack/arguments.ts";
import { recover, unfinishedMark } from "./support/stack/recovery.ts";
import { withoutSalts } from "./support/stack/salt.ts";
import { refuseLargeConfig } from "./support/stack/settings.ts";
import { runPulumi } from "./support/stack/stack.ts";
import { notUpError, readState, refuseUnusable } from "./support/stack/state.ts";
import { bringUp } from "./support/up.ts";
import { ownCommand } from "../lib/host/advice.ts";
import { UserError } from "../lib/host/errors.ts";
import { print } from "../lib/host/printable.ts";
import { readRecordedState } from "../lib/cluster/state/recorded.ts";

const purpose =
  "Replaces the gossip key while all members keep running. Continues a rotation that was interrupted.";

const commandLine = { command: "npm run rotate-key", purpose, state: "usable" } as const;

await command(commandLine, async (initial) => {
  const { stack, settings, resources } = initial;
  // Any backend but the embedded one keeps the record of a stack that was stopped.
  if (!readRecordedState(resources).hasResources) throw notUpError(stack);
  if (settings.value("encryptGossip") === "false") {
    throw new UserError("encryptGossip is false, so the stack has no key to rotate.");
  }
  const target = await initial.withTools();
  const { env } = target;
  await refuseLargeConfig(stack, env);
  await recover(target);
  // A rotation needs a converged cluster, which a failed `up` may not have left. Also, if the project folder was moved,
  // the host's agent cannot write its keyring.
  const isConverged =
    !existsSync(unfinishedMark(stack)) &&
    !runsInAnotherFolder(namesOf(project, stack).hostAgentDir);
  if (!isConverged) {
    const code = await bringUp(target);
    if (code !== 0) return code;
    // The failed `up` may have been in the middle of a rotation, which is complete now.
    const updated = { ...target, ...(await readState(stack, env)) };
    refuseUnusable(updated);
    const [previousKey, currentKey] = [initial, updated].map(
      (state) => readRecordedState(state.resources).declared.storage?.gossipKey,
    );
    if (previousKey !== undefined && currentKey !== previousKey) return 0;
  }
  const setArgs = ["config", "set", "--stack", stack];
  if (settings.isSet("gossipKey")) {
    const key = newKey();
    await withoutSalts(() => runPulumi([...setArgs, "--secret", "gossipKey"], env, { input: key }));
    print(`${stackFileOf(stack)} has a new gossipKey.`);
  } else {
    // The file may predate the last rotation, and reusing that rotation's number would not request a new key.
    const { keyRotation: recorded } = readRecordedState(resources).declared;
    const next = Math.max(Number(settings.value("keyRotation") ?? 0), recorded) + 1;
    await runPulumi([...setArgs, "keyRotation", String(next)], env);
    print(`${stackFileOf(stack)} has keyRotation: ${next}, which requests a new key.`);
  }
  const code = await bringUp(target);
  if (code === 0 && settings.isSet("advertise")) {
    const printKey = ownCommand("shell", `--stack ${stack} seed "serf keys -list"`);
    print(
      "\nEvery member of the cluster has the new key. Set it as gossipKey in each other stack of the cluster, whose next `up` is " +
        `refused until then. ${printKey} prints it.`,
    );
  }
  return code;
});
