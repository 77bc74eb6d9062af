/** Computes the outputs that a program uses to connect its own resources to a cluster. */
import type { Settings } from "../../lib/settings/types.ts";

/** Where other containers reach the apps, by group: `name:port`, or the name alone if the app has no port. */
export function appAddresses({ groups }: Pick<Settings, "groups">): Record<string, string> {
  return Object.fromEntries(
    groups.flatMap(({ name: group, app, count }) => {
      if (app === undefined || count === 0) return [];
      const name = app.container ?? group;
      return [[group, app.port === undefined ? name : `${name}:${app.port}`]];
    }),
  );
}

/** The members by their tag `role`, which names their group. */
export function byGroup<T extends { readonly tags: Readonly<Record<string, string>> }>(
  members: readonly T[],
): Readonly<Record<string, readonly T[]>> {
  return Object.groupBy(members, ({ tags }) => tags["role"] ?? "") as Record<string, T[]>;
}
