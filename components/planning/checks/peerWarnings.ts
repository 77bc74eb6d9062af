import * as pulumi from "@pulumi/pulumi";
import { peerNotes } from "../../../lib/cluster/membership/peers.ts";
import { checkReachability } from "../../../lib/cluster/membership/reachability.ts";
import { containerView } from "../../../lib/cluster/membership/views.ts";
import { containersOf } from "../../../lib/cluster/plan/agents.ts";
import { knownValue } from "../../runtime/outputValues.ts";
import { isRefreshOrDestroy } from "../../runtime/runMode.ts";
import type { StackPlan } from "../model/stackPlan.ts";

/**
 * Warns of the peers that the seed cannot join, and of members that UDP packets do not reach. This is no resource, because a peer's state must neither show as a change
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
  const [engine] = engines;
  const views = [
    ...[...containersOf(agents).keys()].map((name) => containerView({ name, engine })),
    ...agents.views.filter(({ kind }) => kind === "host"),
  ];
  const found = await checkReachability(engine, {
    expected: agents.expected,
    views,
    peers: settings.peers,
  });
  for (const note of peerNotes(found)) await pulumi.log.warn(note);
}
