/**
 * Rotates the gossip key of a Swarm's running members. New tasks read the key from a secret, which is replaced
 * afterwards.
 *
 *     SERF_LABELS='{…}' node programs/swarmKey.ts < key
 */
import type { Labels } from "../lib/naming/labels.ts";
import { runWithStdinInput, inputFrom } from "../lib/cluster/helperScript.ts";
import { rotateTo } from "../lib/cluster/keys/rotation.ts";
import { taskKeyringPath } from "../lib/cluster/swarm/description.ts";
import { localViews } from "../lib/cluster/swarm/members.ts";

await runWithStdinInput(async (engine, key: string) => {
  const views = await localViews(engine, inputFrom("SERF_LABELS") as Labels);
  await rotateTo(engine, key, {
    keys: [],
    write: () => Promise.resolve(),
    agents: views.map(({ name }) => name),
    path: taskKeyringPath,
  });
});
