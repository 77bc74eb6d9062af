/** Settings with which a program would get an incomplete member list. */
import type { Handler } from "./handlers.ts";
import { groupsNamedIn } from "./program/templateText.ts";
import type { ClusterSettings } from "./types.ts";

type Relevant = Pick<ClusterSettings, "groups" | "handlers" | "advertise" | "guests">;

export function memberListWarnings({ groups, handlers }: Relevant): string[] {
  return [
    ...handlers.flatMap((handler) => missedJoinWarning("", handler)),
    ...groups.flatMap(({ name, handlers: own = {} }) =>
      Object.values(own).flatMap((handler) =>
        handler ? missedJoinWarning(`groups.${name}.`, handler) : [],
      ),
    ),
  ];
}

/** Serf keeps only a member's last event within its coalescing period; see its serf/coalesce_member.go. */
function missedJoinWarning(prefix: string, { name, events }: Handler): string[] {
  if (!events.includes("member-join") || events.includes("member-update")) return [];
  return [
    `${prefix}handlers.${name} has the event member-join, but not member-update, so it misses a member that sets a tag ` +
      "right after it joins. Add member-update. To write a file from the member list, use a workload's templates instead.",
  ];
}

/** Guests and, with `advertise`, the members of other stacks can be in any group. */
export function unknownGroupErrors({ groups, advertise, guests }: Relevant): string[] {
  if (advertise !== undefined || guests.length > 0) return [];
  const known = ["seed", "host", ...groups.map(({ name }) => name)];
  return groups.flatMap(({ name, workload }) =>
    (workload?.templates ?? []).flatMap(({ target, text }) =>
      [...new Set(groupsNamedIn(text))]
        .filter((group) => !known.includes(group))
        .map(
          (group) =>
            `groups.${name}.workload.templates.${target} lists the members of ${JSON.stringify(group)}, but the stack has ` +
            `no such group; name one of ${known.join(", ")}, or add that group with count: 0`,
        ),
    ),
  );
}
