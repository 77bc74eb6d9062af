/** `npm run rotate-key`: replaces the gossip key while all members keep running. */
import { existsSync } from "node:fs";
import { newKey } from "../lib/serf/keyring.ts";
import { isOfAnotherFolder } from "../lib/serf/process.ts";
import { namesOf, project } from "../lib/naming/names.ts";
import { configFile } from "../lib/host/projectFiles.ts";
import { command } from "./support/stack/arguments.ts";
import { recover, unfinishedMark } from "./support/stack/recovery.ts";
import { withoutSalts } from "./support/stack/salt.ts";
import { runPulumi } from "./support/stack/stack.ts";
import { notUp, readState, refuseUnusable } from "./support/stack/state.ts";
import { bringUp } from "./support/up.ts";
import { print } from "../lib/host/printable.ts";
import { readLastUp } from "../lib/cluster/state/lastUp.ts";
import { readRecordedState } from "../lib/cluster/state/recorded.ts";

const purpose =
  "Replaces the gossip key while all members keep running. Continues a rotation that was interrupted.";

const line = { command: "npm run rotate-key", purpose, state: "usable" } as const;

await command(line, async (given) => {
  const { stack, settings, resources } = given;
  // Any backend but the embedded one keeps the record of a stack that was stopped.
  if (!readRecordedState(resources).hasResources) throw notUp(stack);
  const place = await given.withTools();
  const { env } = place;
  await recover(place);
  // A rotation needs a whole cluster. After a failed `up` it may not be one, and where the project's folder was moved
  // the host's agent cannot write its keyring.
  const isWhole =
    !existsSync(unfinishedMark(stack)) && !isOfAnotherFolder(namesOf(project, stack).hostAgentDir);
  if (!isWhole) {
    const code = await bringUp(place);
    if (code !== 0) return code;
    // The failed `up` may have been in the middle of a rotation, which is complete now.
    const made = { ...place, ...(await readState(stack, env)) };
    refuseUnusable(made);
    const [before, now] = [given, made].map((one) => readLastUp(one.resources).storage?.gossipKey);
    if (before !== undefined && now !== before) return 0;
  }
  const set = ["config", "set", "--stack", stack];
  if (settings.isSet("gossipKey")) {
    const key = newKey();
    await withoutSalts(() => runPulumi([...set, "--secret", "gossipKey"], env, { input: key }));
    print(`${configFile(stack)} has a new gossipKey.`);
  } else {
    // The file may be older than the last rotation, whose number would request nothing.
    const { keyRotation: recorded } = readLastUp(resources);
    const next = Math.max(Number(settings.value("keyRotation") ?? 0), recorded) + 1;
    await runPulumi([...set, "keyRotation", String(next)], env);
    print(`${configFile(stack)} has keyRotation: ${next}, which requests a new key.`);
  }
  return await bringUp(place);
});
