import { type App, hasInstances } from "../../settings/apps/app.ts";
import type { AppGroup } from "../../settings/apps/groups.ts";
import type { JoinerGroup } from "../../settings/groups.ts";

/**
 * The name on the cluster's network of all instances of a group's app together, which no domain of the internet has; beside it,
 * they are found by the group's.
 */
export function sharedHost(group: string): string {
  return `${group}.internal`;
}

/** The service whose tasks are the instances of a group's app. */
export interface PlannedAppService extends Pick<JoinerGroup, "on"> {
  readonly group: string;
  readonly app: App;
  readonly replicas: number;
}

/** Plans the services of apps, each behind those after which it starts. */
export function planAppServices(groups: readonly AppGroup[]): readonly PlannedAppService[] {
  const apps = groups.flatMap(({ name: group, app, count: replicas, on }) =>
    app && hasInstances(app) && replicas > 0 ? [{ group, app, replicas, on }] : [],
  );
  const behind = (one: PlannedAppService): PlannedAppService[] => [
    ...apps.filter(({ group }) => one.app.after.includes(group)).flatMap(behind),
    one,
  ];
  return [...new Set(apps.flatMap(behind))];
}
