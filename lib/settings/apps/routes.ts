/** Which app gets which requests. */
import { assignment } from "../../output/advice.ts";
import { claimErrors } from "../values/claims.ts";
import type { BalancedApp } from "./balancedApps.ts";
import { nonHttpPorts } from "./ports.ts";

/** The requests that an app gets for one of its host names. */
export interface Route {
  /** Unique among all routes. */
  readonly name: string;
  readonly app: BalancedApp;
  /** Default: any. */
  readonly host: string | undefined;
}

/** The HTTP routes in matching order: the most specific host name first, then the longest path. */
export function httpRoutes(apps: readonly BalancedApp[]): Route[] {
  // A host name has up to 253 characters.
  const specificity = (host = "") => (host === "" || isWildcard(host) ? host.length : 1000);
  const rank = ({ host, app: { path = "" } }: Route) =>
    1_000_000 * specificity(host) + withoutSlash(path).length;
  return httpApps(apps)
    .flatMap((app) =>
      hostsOf(app).map((host, index) => ({
        name: index === 0 ? app.group : `${app.group}_${index}`,
        app,
        host,
      })),
    )
    .sort((a, b) => rank(b) - rank(a) || (a.name < b.name ? -1 : 1));
}

/** The external host names for which an ACME server issues certificates. Wildcards are excluded. */
export function certifiedHosts(apps: readonly BalancedApp[]): string[] {
  const hosts = httpRoutes(apps).flatMap(({ host }) => host ?? []);
  return [...new Set(hosts)].filter((host) => !isWildcard(host)).sort();
}

/** The host names of an app's requests; undefined stands for any. */
export function hostsOf({ host }: Pick<BalancedApp, "host">): readonly (string | undefined)[] {
  return typeof host === "object" ? host : [host];
}

/** The app's canonical host name: the first that is not a wildcard. */
export function mainHost(app: Pick<BalancedApp, "host">): string | undefined {
  return hostsOf(app).find((host) => host !== undefined && !isWildcard(host));
}

export function isWildcard(host: string): boolean {
  return host.startsWith("*.");
}

function httpApps(apps: readonly BalancedApp[]): BalancedApp[] {
  const { chosen, silent } = candidates(apps);
  return [...chosen, ...(silent.length === 1 ? silent : [])];
}

/** The apps that have a port and are not marked `internal`, but get no traffic from the balancer. */
export function internalApps(apps: readonly BalancedApp[]): BalancedApp[] {
  const http = httpApps(apps);
  return apps.filter((app) => takesHttp(app) && !http.includes(app));
}

const takesHttp = ({ tcp, isInternal }: BalancedApp): boolean => tcp === undefined && !isInternal;

/** Whether the apps beside this one get only the requests that they name. */
const excludesOthers = ({ host, path }: BalancedApp): boolean => host !== undefined || path === "/";

/** The mark is part of a release's input, so that the state shows who got requests under the rules of its version. */
export function markPassedOver(apps: readonly BalancedApp[]): BalancedApp[] {
  const isExclusive = apps.filter(takesHttp).some(excludesOthers);
  const hasOnlyCheck = (app: BalancedApp) =>
    takesHttp(app) && app.check !== undefined && (app.host ?? app.path) === undefined;
  return apps.map((app) =>
    isExclusive && hasOnlyCheck(app) ? { ...app, isPassedOver: true } : app,
  );
}

/**
 * An app is `chosen` for HTTP requests if it has a check, a host or a path. An app with only a port might be a
 * database. Such an app is `silent` if it could be the default backend: no chosen app is the default, or excludes
 * others.
 */
function candidates(apps: readonly BalancedApp[]) {
  const http = apps.filter((app) => takesHttp(app) && !app.isPassedOver);
  const wantsHttp = ({ check, host, path }: BalancedApp) => (check ?? host ?? path) !== undefined;
  const chosen = http.filter(wantsHttp);
  const hasDefaultOrHost = chosen.some((app) => excludesOthers(app) || app.path === undefined);
  return { chosen, silent: hasDefaultOrHost ? [] : http.filter((app) => !wantsHttp(app)) };
}

/** Errors for apps that claim the same requests. */
export function routeErrors(apps: readonly BalancedApp[]): string[] {
  const { chosen, silent } = candidates(apps);
  const claims = chosen.flatMap((app) =>
    claimedRequests(app).map((wanted) => ({ setting: `groups.${app.group}.app`, wanted })),
  );
  const conflicts = claimErrors(
    claims,
    "give one of them another host or path, or make it internal",
  );
  if (silent.length <= 1) return conflicts;
  return [
    `${silent.map(({ group }) => `groups.${group}.app`).join(" and ")} have neither check, host nor path, so nothing says who gets ` +
      `the requests from outside; ${siteAdvice(silent)}`,
    ...conflicts,
  ];
}

/** A command for the wrong app would make a database the site, so there is one only if the ports leave no doubt. */
function siteAdvice(apps: readonly BalancedApp[]): string {
  const [site, another] = apps.filter(({ port = 0 }) => !nonHttpPorts.includes(port));
  if (site === undefined || another !== undefined)
    return "set `check: /` in the one that serves the site, or `internal: true` in the others";
  const others = apps.filter((app) => app !== site);
  return (
    `give the web app a check, for example ${assignment(`groups.${site.group}.app.check`, "/")}, or keep the others private ` +
    `with ${others.map(({ group }) => assignment(`groups.${group}.app.internal`, true)).join(" and ")}`
  );
}

function claimedRequests(app: BalancedApp): string[] {
  const { path } = app;
  return hostsOf(app).map((host) => {
    if (host === undefined && path === undefined) return "the requests that no other app gets";
    const parts = [host && `host ${host.toLowerCase()}`, path && `path ${withoutSlash(path)}`];
    return `the requests with ${parts.filter(Boolean).join(" and ")}`;
  });
}

/** `/api/` gets the same requests as `/api`. */
export function withoutSlash(path: string): string {
  return path.replace(/\/+$/, "");
}
