import * as pulumi from "@pulumi/pulumi";
import { checkPeers, peerNotes } from "../../lib/cluster/membership/peers.ts";
import { knownValue } from "./outputValues.ts";
import { isRefreshOrDestroy } from "./runMode.ts";
import type { StackPlan } from "./stackPlan.ts";

/**
 * Warns of the peers that the seed cannot join or query. This is no resource, because a peer's state must neither show as a change
 * nor fail the `up`.
 *
 * @param formed known once the stack's own members have formed their cluster; in a preview, only if none of them changes.
 */
export async function warnOfPeers(
  { agents, engines, generations, settings }: StackPlan,
  formed: pulumi.Output<unknown>,
): Promise<void> {
  if (settings.advertise === undefined || generations.isOffline || isRefreshOrDestroy()) return;
  if ((await knownValue(formed)) === undefined) return;
  for (const note of peerNotes(await checkPeers(engines[0], agents.expected[0]!, settings.peers))) {
    await pulumi.log.warn(note);
  }
}
