/** Valid settings with which a program would get an incomplete member list. */
import type { Handler } from "./handlers.ts";
import type { ClusterSettings } from "./types.ts";

type Relevant = Pick<ClusterSettings, "groups" | "handlers" | "advertise" | "guests">;

export function memberListWarnings(settings: Relevant): string[] {
  const { groups, handlers } = settings;
  return [
    ...unknownGroupWarnings(settings),
    ...handlers.flatMap((handler) => missedJoinWarning("", handler)),
    ...groups.flatMap(({ name, handlers: own = {}, workload }) => [
      ...Object.values(own).flatMap((handler) =>
        handler ? missedJoinWarning(`groups.${name}.`, handler) : [],
      ),
      ...(workload?.templates.some(({ text }) => tokensOf(text).some(listsMembers)) &&
      !workload.joinFirst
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

/** Guests and, with `advertise`, the members of other stacks can be in any group. */
function unknownGroupWarnings({ groups, advertise, guests }: Relevant): string[] {
  if (advertise !== undefined || guests.length > 0) return [];
  const known = ["seed", "host", ...groups.map(({ name }) => name)];
  return groups.flatMap(({ name, workload }) =>
    (workload?.templates ?? []).flatMap(({ target, text }) =>
      [...new Set(groupsNamedIn(text))]
        .filter((group) => !known.includes(group))
        .map(
          (group) =>
            `groups.${name}.workload.templates.${target} lists the members of ${JSON.stringify(group)}, but the stack has ` +
            `no such group. Its groups are ${known.join(", ")}.`,
        ),
    ),
  );
}

/** The comments, string literals, words and other characters in the actions of a template. */
function tokensOf(template: string): string[] {
  const actions = template.match(/\{\{.*?\}\}/gs) ?? [];
  return actions.flatMap(
    (action) => action.match(/\/\*.*|"(?:\\.|[^"\\])*"|`[^`]*`|[$\w]+|\S/gs) ?? [],
  );
}

function listsMembers(token: string): boolean {
  return token === "members" || token === "allMembers";
}

/** The string literals that directly follow `members` or `allMembers`. */
function groupsNamedIn(template: string): string[] {
  let isArgument = false;
  return tokensOf(template).flatMap((token) => {
    if (isArgument && /^["`]/.test(token)) return [token.slice(1, -1)];
    isArgument = listsMembers(token);
    return [];
  });
}
