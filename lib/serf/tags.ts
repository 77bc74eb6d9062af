/** The tags of members, and who owns which. */

export type Tags = Readonly<Record<string, string>>;

/**
 * A member's tags after a reload. The stack owns the keys that it declares or has declared until now, and the member the
 * others. docker/member/internal/agent/config.go does the same in containers.
 */
export function mergeTags(current: Tags, previouslyDeclared: Tags, declared: Tags): Tags {
  const own = Object.entries(current).filter(([key]) => !Object.hasOwn(previouslyDeclared, key));
  return { ...Object.fromEntries(own), ...declared };
}

export const roleTag = "role";

/** Whether a workload is ready now, as `true` or `false`; docker/member sets it. */
export const readyTag = "ready";

/** The tag with the `host:port` at which other machines reach a member's workload. */
export const endpointTag = "endpoint";

/** @param role `seed`, `host` or the name of a group of joiners. */
export function memberTags(
  role: string,
  common: Tags,
  groupTags: Tags = {},
): Record<string, string> {
  return { ...common, ...groupTags, [roleTag]: role };
}
