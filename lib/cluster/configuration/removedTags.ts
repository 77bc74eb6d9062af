import type { Engine } from "../../docker/engine.ts";
import { isMap, parseJson } from "../../system/json.ts";
import { poll } from "../../system/poll.ts";
import type { Member } from "../../serf/members.ts";
import { type NamedAgent, ownMembers } from "../membership/own.ts";
import { closeViews, containerView, membersSeenBy } from "../membership/views.ts";

/** An agent that was told to reload, with the text of its configuration file. */
export interface ReloadedAgent extends NamedAgent {
  readonly before: string | undefined;
  readonly after: string | undefined;
}

/** Milliseconds. */
const timeout = 10_000;

/**
 * Waits until agents have dropped the tags that their configuration no longer has. The convergence check cannot, since it
 * takes any undeclared tag for the member's own. A timeout is no error: the member may have set the tag itself.
 */
export async function awaitTagRemoval(
  engine: Engine,
  agents: readonly ReloadedAgent[],
): Promise<void> {
  const removed = new Map(
    agents.map(({ name, before, after }) => {
      const declared = tagKeysIn(after);
      return [name, tagKeysIn(before).filter((key) => !declared.includes(key))] as const;
    }),
  );
  const [name] = [...removed].find(([, keys]) => keys.length > 0) ?? [];
  if (name === undefined) return;
  const hasRemovedTag = ({ name, status, tags }: Member) =>
    status === "alive" && removed.get(name)?.some((key) => Object.hasOwn(tags, key));
  await poll(() => membersSeenBy(containerView({ name, engine })).catch(() => undefined), {
    until: (members) => members !== undefined && !ownMembers(members, agents).some(hasRemovedTag),
    timeout,
    interval: 100,
  });
  await closeViews();
}

function tagKeysIn(config: string | undefined): string[] {
  const parsed = parseJson(config ?? "");
  return isMap(parsed) && isMap(parsed["tags"]) ? Object.keys(parsed["tags"]) : [];
}
