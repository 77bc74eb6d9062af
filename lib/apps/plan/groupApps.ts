import type { PlacedMember } from "../../cluster/plan/members.ts";
import type { Engine } from "../../docker/engine.ts";
import { type App, hasInstances } from "../../settings/apps/app.ts";
import type { AppGroup } from "../../settings/apps/groups.ts";

/** The app of a group of members. Its containers run the user's image. */
export interface GroupApp {
  readonly group: string;
  readonly app: App;
  /**
   * The members beside which the app runs, in index order. A rollout adds a new container before it stops the old one.
   */
  readonly instances: readonly PlacedMember[];
}

export function planApps(
  groups: readonly AppGroup[],
  joiners: readonly PlacedMember[],
): GroupApp[] {
  return groups.flatMap(({ name: group, app }) => {
    const members = joiners.filter((joiner) => joiner.group === group);
    // A job runs once in the whole cluster.
    const instances = app?.schedule === undefined ? members : members.slice(0, 1);
    return app && hasInstances(app) && instances.length > 0 ? [{ group, app, instances }] : [];
  });
}

/** The engines that have instances of these apps. */
export function enginesWith<T extends Engine>(
  apps: readonly GroupApp[],
  engines: readonly T[],
): T[] {
  const instances = apps.flatMap(({ instances }) => instances);
  return engines.filter(({ name }) => instances.some(({ engine }) => engine === name));
}
