import { type App, hasInstances } from "../../settings/apps/app.ts";
import type { AppGroup } from "../../settings/apps/groups.ts";
import type { JoinerGroup } from "../../settings/groups.ts";

/**
 * The DNS name of all instances of a group's app on the cluster's network. It cannot collide with a public domain. The
 * group's name resolves to the instances as well.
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

/** Plans the services of apps in dependency order. */
export function planAppServices(groups: readonly AppGroup[]): readonly PlannedAppService[] {
  const apps = groups.flatMap(({ name: group, app, count: replicas, on }) =>
    app && hasInstances(app) && replicas > 0 ? [{ group, app, replicas, on }] : [],
  );
  // The settings have refused cycles.
  const withDependencies = (dependent: PlannedAppService): PlannedAppService[] => [
    ...apps.filter(({ group }) => dependent.app.after.includes(group)).flatMap(withDependencies),
    dependent,
  ];
  return [...new Set(apps.flatMap(withDependencies))];
}
