/** Valid settings with which a program would get an incomplete member list. */
import type { Handler } from "./handlers.ts";
import type { ClusterSettings } from "./types.ts";

export function memberListWarnings({
  groups,
  handlers,
}: Pick<ClusterSettings, "groups" | "handlers">): string[] {
  return [
    ...handlers.flatMap((handler) => missedJoinWarning("", handler)),
    ...groups.flatMap(({ name, handlers: own = {}, workload }) => [
      ...Object.values(own).flatMap((handler) =>
        handler ? missedJoinWarning(`groups.${name}.`, handler) : [],
      ),
      ...(workload?.templates.length && !workload.joinFirst
        ? [
            `groups.${name}.workload has templates, but not joinFirst, so a new member's workload starts with files that ` +
              "list no other member. Set joinFirst to true.",
          ]
        : []),
    ]),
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
