/** Serf's events, as the status page lists them. */
import { createHmac, randomBytes } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { memberNameOf } from "../../lib/cluster/membership/own.ts";
import type { SerfEvent } from "../../lib/serf/messages.ts";
import type { Status } from "./types.ts";

export interface PageEvent {
  readonly time: string;
  readonly type: string;
  readonly names: readonly string[];
  /** Tells payloads apart. They could be secrets, and every user of this machine can open the page. Default: it has none. */
  readonly fingerprint?: string;
}

/** Returns the function that converts each event in turn. An event without names has nothing to say. */
export function eventConverter(first: Status): (event: SerfEvent) => Omit<PageEvent, "time"> {
  const known = [...first.members, ...(first.otherMembers ?? [])];
  const tags = new Map(known.map((member) => [memberNameOf(member), member.tags]));
  // Without a key, a fingerprint would confirm a guess.
  const key = randomBytes(32);
  return (event) => {
    const { type } = event;
    if (event.members === undefined) {
      const fingerprint = createHmac("sha256", key).update(event.payload).digest("hex").slice(0, 4);
      return { type, names: [event.name], ...(event.payload.length > 0 && { fingerprint }) };
    }
    // Serf repeats a member's last update with every later event of any member; see `Flush` in serf/coalesce_member.go.
    const changed = event.members.filter(
      (member) =>
        type !== "member-update" || !isDeepStrictEqual(tags.get(member.name), member.tags),
    );
    for (const member of changed) tags.set(member.name, member.tags);
    return { type, names: changed.map(({ name }) => name) };
  };
}
