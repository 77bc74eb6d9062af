/** The members of Swarm services for the output `members`, after their events have run. */
import type { Engine } from "../../docker/engine.ts";
import { byName } from "../membership/compare.ts";
import { membersSeenBy, synchronize, viewFrom } from "../membership/views.ts";
import {
  type SwarmFormationInput,
  type SwarmFormationResult,
  viewTimeout,
  waitForFormation,
} from "./convergence.ts";

/**
 * Waits like {@link waitForFormation}, and returns the tags that the members have now. A tag that a handler has just set
 * may not have been gossiped yet, and if that packet is lost it takes half a minute.
 */
export async function listCurrentMembers(
  engine: Engine,
  input: SwarmFormationInput,
): Promise<SwarmFormationResult> {
  const formed = await waitForFormation(engine, input);
  const view = viewFrom(formed.view, engine);
  const others = formed.members.filter(({ name }) => name !== view.name);
  await synchronize(view, others);
  const seen = byName(await membersSeenBy(view, viewTimeout));
  const members = formed.members.map((member) => {
    const { tags } = seen.get(member.name) ?? member;
    return { ...member, tags };
  });
  return { ...formed, members };
}
