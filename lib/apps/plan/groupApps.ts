import type { PlacedMember } from "../../cluster/plan/members.ts";
import { type App, hasInstances } from "../../settings/apps/app.ts";
import type { AppGroup } from "../../settings/apps/groups.ts";

/** The app of a group of members, whose containers are the users' own. */
export interface GroupApp {
  readonly group: string;
  readonly app: App;
  /** The members beside which it runs, in index order; a roll-out puts a new container there before it ends the old one. */
  readonly instances: readonly PlacedMember[];
}

export function planApps(
  groups: readonly AppGroup[],
  joiners: readonly PlacedMember[],
): GroupApp[] {
  return groups.flatMap(({ name: group, app }) => {
    const all = joiners.filter((joiner) => joiner.group === group);
    // A job runs once in the whole cluster.
    const instances = app?.schedule === undefined ? all : all.slice(0, 1);
    return app && hasInstances(app) && instances.length > 0 ? [{ group, app, instances }] : [];
  });
}
