/**
 * Rotates the gossip key of a Swarm's running members. New tasks read the key from a secret, which is replaced
 * afterwards.
 *
 *     SERF_LABELS='{…}' node programs/swarmKey.ts < key
 */
import { clientEngine } from "../lib/docker/engine.ts";
import type { Labels } from "../lib/naming/labels.ts";
import { runWithStdinInput, inputFrom } from "../lib/cluster/helperScript.ts";
import { rotateTo } from "../lib/cluster/keys/rotation.ts";
import { taskKeyringPath } from "../lib/cluster/swarm/description.ts";
import { localViews } from "../lib/cluster/swarm/members.ts";

await runWithStdinInput(async (key: string) => {
  const views = await localViews(clientEngine(), inputFrom("SERF_LABELS") as Labels);
  await rotateTo(clientEngine(), key, {
    keys: [],
    write: () => Promise.resolve(),
    agents: views.map(({ name }) => name),
    path: taskKeyringPath,
  });
});
