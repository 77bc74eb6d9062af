/** An app with neither host nor path gets requests depending on the other apps. In a running stack, that never changes unasked. */
import { setAdvice } from "../../output/advice.ts";
import type { Settings } from "../types.ts";
import { balancedApps } from "./groups.ts";
import { httpRoutes, internalApps } from "./routes.ts";

/** The apps after the last release. */
export interface PreviousRoutes {
  /** The groups that had an app. */
  readonly groups: readonly string[];
  /** Those to which the balancer sent HTTP requests; undefined if there was no balancer. */
  readonly routed: readonly string[] | undefined;
  /** Those that had `internal`, whose removal asks for requests. */
  readonly internal: readonly string[];
}

export function routeChangeErrors(settings: Settings, previous: PreviousRoutes): string[] {
  if (settings.balancer === undefined) return [];
  const apps = balancedApps(settings.groups);
  const { groups, routed, internal } = previous;
  const closed = internalApps(apps).filter(({ group }) => routed?.includes(group));
  // A new balancer can only be meant for the one app that could get its requests.
  const isUnambiguous =
    routed === undefined && apps.filter(({ isInternal }) => !isInternal).length === 1;
  const wasPrivate = (group: string) =>
    groups.includes(group) && !routed?.includes(group) && !internal.includes(group);
  const opened = httpRoutes(apps)
    .filter(({ host, app }) => host === undefined && app.path === undefined)
    .filter(({ app }) => wasPrivate(app.group) && !isUnambiguous);
  return [
    ...closed.map(
      ({ group }) =>
        `groups.${group}.app would no longer get requests from the balancer, since it has neither host nor path. To keep ` +
        `its requests, ${publish(group)}, or give it a host. To end them, ${keepPrivate(group)}.`,
    ),
    ...opened.map(
      ({ app: { group } }) =>
        `groups.${group}.app is private, but would get the requests from outside that no other app gets. To keep it ` +
        `private, ${keepPrivate(group)}. To publish it, ${publish(group)}, or give it a host.`,
    ),
  ];
}

const publish = (group: string): string => setAdvice(`groups.${group}.app.path`, "/");
const keepPrivate = (group: string): string => setAdvice(`groups.${group}.app.internal`, true);
