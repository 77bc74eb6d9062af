/**
 * Observes the seed over its view's connection, which stays open until `closeViews`. A `docker exec` for each poll can
 * take seconds on a busy Docker engine, which would count as time that the cluster takes to form.
 */
import { withAgent, membersSeenBy, type View } from "../../../lib/cluster/membership/views.ts";

/** A failure is not an error, because the seed may not have started yet. */
export async function tryToConnect(seed: View): Promise<void> {
  await withAgent(seed, () => Promise.resolve()).catch(() => undefined);
}

/** Zero while the seed does not respond. */
export async function countAlive(seed: View): Promise<number> {
  const members = await membersSeenBy(seed).catch(() => []);
  return members.filter(({ status }) => status === "alive").length;
}
