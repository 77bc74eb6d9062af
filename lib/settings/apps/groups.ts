import type { JoinerGroup } from "../groups.ts";
import { readAll } from "../values/kinds.ts";
import { SettingsReader } from "../values/reader.ts";
import { type App, appSettings, hasInstances } from "./app.ts";
import type { BalancedApp } from "./balancedApps.ts";
import { isWildcard } from "./routes.ts";
import { scheduleSettings } from "./schedule.ts";

/** A group of joiners that may run an app. */
export interface AppGroup extends JoinerGroup {
  /** The user's container beside each member. Default: none. */
  readonly app?: App;
}

/** The group of the setting `balancer`. */
export const balancerGroup = "balancer";

/**
 * The tag of members that have an app: the port at which it answers, and how it is reached. The app of a member of this
 * project has a name on the cluster's network that follows from its member's, so `80` is enough; `HOST:80` names another
 * host, and `:80` the address of the member itself.
 */
export const appTag = "app";

export function appTags({ app }: AppGroup): Record<string, string> {
  if (app?.port === undefined) return {};
  const { container, port } = app;
  return { [appTag]: container === undefined ? String(port) : `${container}:${port}` };
}

/** How many containers of apps there can be: while an app changes, the old and the new ones run at the same time. */
export function maxInstances(groups: readonly AppGroup[]): number {
  return (
    2 * groups.reduce((sum, { app, count }) => sum + (app && hasInstances(app) ? count : 0), 0)
  );
}

/** The names on the engine of the networks that apps have for themselves; that of the cluster begins them. */
export function appNetworks(groups: readonly AppGroup[], network: string): string[] {
  const own = new Set(groups.flatMap(({ app }) => app?.network ?? []));
  return [...own].map((name) => `${network}-${name}`);
}

/** The apps that a balancer can send requests to: all but workers. */
export function balancedApps(groups: readonly AppGroup[]): BalancedApp[] {
  return groups.flatMap(({ name: group, app, count }) => {
    if (app?.port === undefined) return [];
    const { port, check, host, path, tcp, container, haproxy, network } = app;
    const hosts = container !== undefined && count > 0 ? [`${container}:${port}`] : [];
    // What is not set is left out, so that it changes nothing of a running stack.
    const redirect = app.redirect || undefined;
    const stripPath = app.stripPath || undefined;
    const isInternal = app.internal || undefined;
    const ways = { host, redirect, path, stripPath, tcp, isInternal, haproxy, network };
    return [{ group, port, check, ...ways, hosts }];
  });
}

export function readApp(group: SettingsReader): App {
  const own = group.within("app", "a map with image or build, port and others");
  const app = readAll(appSettings, own);
  own.refuseOthers(Object.keys(appSettings));
  // A setting that was refused would count as missing.
  const others = own.faults.length === 0 ? combinationErrors(app, Object.keys(own.values)) : [];
  for (const fault of others) group.report(`${group.prefix}app${fault}`);
  return app;
}

/** What can be set for containers that the cluster does not run. */
const ofAnyContainer = [
  ...["image", "build", "container", "port", "check", "host", "redirect", "path", "stripPath"],
  ...["haproxy", "tcp", "internal"],
];

/** What does not fit together, as the rest of a sentence; the keys are those of all that is set. */
function combinationErrors(app: App, keys: readonly string[]): string[] {
  const { image, container, port, check, host, path, tcp, schedule } = app;
  const [build, haproxy] = [app.build?.context, app.haproxy && "set"];
  const shown = { image, build, container, check, host, path, tcp, haproxy };
  const having = (...settings: (keyof typeof shown)[]) =>
    settings
      .filter((key) => shown[key] !== undefined)
      .map((key) => `${key} is ${String(shown[key])}`);
  const [source, another] = having("image", "build", "container");
  const [fromOutside] = having("host", "path", "tcp");
  const [needsPort] = having("container", "check", "host", "path", "tcp", "haproxy");
  const [needsHttp] = having("check", "host", "path");
  const folders = [app.volumes, app.sharedVolumes].flatMap(Object.values<string>);
  const shared = folders.find((folder, index) => folders.indexOf(folder) !== index);
  const twice = Object.keys(app.secretEnvironment).find((name) => name in app.environment);
  const ofOthers = ["port", "after", "release", "stopFirst", "minUptime"].find((key) =>
    keys.includes(key),
  );
  const ofSchedule = Object.keys(scheduleSettings).find(
    (key) => key !== "schedule" && keys.includes(key),
  );
  return [
    app.internal &&
      fromOutside &&
      `.internal is true, but ${fromOutside}, which is for requests from outside; remove one`,
    source === undefined &&
      " has no image, build or container; set one of them, for example image: nginx:1.29",
    another && `.${source!}, and ${another}, but an app has one of them; remove the other`,
    shared && `.volumes has ${shared} twice, but a folder has one volume; choose another folder`,
    twice && `.secretEnvironment has ${twice}, and so has environment; remove it from one of them`,
    needsPort && port === undefined && `.${needsPort}, but port is not set; set the app's port`,
    app.redirect &&
      (typeof host !== "object" || isWildcard(host[0]!)) &&
      `.redirect is true, but host is ${String(host ?? "not set")}; list the name to which ` +
        "requests are redirected first, and then the others, for example [shop.example, www.shop.example]",
    app.stripPath &&
      path === undefined &&
      ".stripPath is true, but path is not set; set the path that is taken off, or remove stripPath",
    tcp !== undefined &&
      needsHttp &&
      `.${needsHttp}, but tcp is ${tcp}, and only HTTP has it; remove one`,
    schedule !== undefined &&
      ofOthers &&
      `.schedule is set, but a job gets no requests and has no part in a release; remove ${ofOthers}`,
    schedule === undefined &&
      container === undefined &&
      ofSchedule &&
      `.${ofSchedule} is set, but schedule is not; set it, for example "0 3 * * *"`,
    ...(container === undefined ? [] : keys)
      .filter((key) => !ofAnyContainer.includes(key))
      .map(
        (key) =>
          `.${key} is set, but ${container!} is a container of your own, which it does not concern; remove it`,
      ),
  ].filter((fault) => typeof fault === "string");
}
