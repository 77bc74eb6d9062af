import { auto, unchosenPort } from "../allocate.ts";
import type { JoinerGroup } from "../groups.ts";
import { programConflicts } from "../program/program.ts";
import { readAll } from "../values/kinds.ts";
import { SettingsReader } from "../values/reader.ts";
import { duplicateFolderError } from "../program/volumes.ts";
import { type App, appSettings, hasInstances } from "./app.ts";
import type { BalancedApp } from "./balancedApps.ts";
import { insteadOfKey } from "./composeWords.ts";
import { isWildcard } from "./routes.ts";
import { scheduleSettings } from "./schedule.ts";
import { markPassedOver } from "./routes.ts";

/** A group of joiners that may run an app. */
export interface AppGroup extends JoinerGroup {
  /** The user's container beside each member. Default: none. */
  readonly app?: App;
}

/** The group of the setting `balancer`. */
export const balancerGroup = "balancer";

/**
 * The tag that holds the address of a member's app. For this project's members the app's network name derives from the
 * member's name, so `80` is enough. `HOST:80` names another host, and `:80` the member's own address.
 */
export const appTag = "app";

export function appTags({ app }: AppGroup): Record<string, string> {
  if (app?.port === undefined) return {};
  const { container, port } = app;
  return { [appTag]: container === undefined ? String(port) : `${container}:${port}` };
}

/** The maximum number of app containers. During a release the old and the new instances run at the same time. */
export function maxInstances(groups: readonly AppGroup[]): number {
  return (
    2 * groups.reduce((sum, { app, count }) => sum + (app && hasInstances(app) ? count : 0), 0)
  );
}

/** The Docker names of the apps' dedicated networks, prefixed with the name of the cluster's network. */
export function appNetworks(groups: readonly AppGroup[], network: string): string[] {
  const names = new Set(groups.flatMap(({ app }) => app?.network ?? []));
  return [...names].map((name) => `${network}-${name}`);
}

/** The apps that a balancer can send requests to: all but workers. */
export function balancedApps(groups: readonly AppGroup[]): BalancedApp[] {
  const apps = groups.flatMap(({ name: group, app, count }) => {
    if (app?.port === undefined) return [];
    const { port, check, host, path, tcp, container, haproxy, network } = app;
    const hosts = container !== undefined && count > 0 ? [`${container}:${port}`] : [];
    // Unset options are omitted, so that they cause no diff in a deployed stack.
    const redirect = app.redirect || undefined;
    const stripPath = app.stripPath || undefined;
    const isInternal = app.internal || undefined;
    const routing = { host, redirect, path, stripPath, tcp, isInternal, haproxy, network };
    return [{ group, port, check, ...routing, hosts }];
  });
  return markPassedOver(apps);
}

export function readApp(group: SettingsReader): App {
  const appReader = group.within("app", "a map with image or build, port and others");
  const app = readAll(appSettings, appReader);
  appReader.refuseOthers(Object.keys(appSettings), (key) => insteadOfKey.get(key));
  // A rejected setting would be reported again as missing.
  const conflicts =
    appReader.errors.length === 0 ? combinationErrors(app, Object.keys(appReader.values)) : [];
  for (const error of conflicts) group.report(`${group.prefix}app${error}`);
  return app;
}

/** The settings that also apply to containers that the cluster does not manage. */
const unmanagedContainerKeys = [
  ...["image", "build", "container", "port", "check", "host", "redirect", "path", "stripPath"],
  ...["haproxy", "tcp", "internal"],
];

const nonJobKeys = [
  "port",
  "ports",
  "aliases",
  "checkCommand",
  "after",
  "release",
  "stopFirst",
  "minUptime",
];

/** Errors for conflicting settings, without the app's key prefix. `keys` lists the settings that are set. */
function combinationErrors(app: App, keys: readonly string[]): string[] {
  const { image, container, check, host, path, schedule } = app;
  const tcp = app.tcp === unchosenPort ? auto : app.tcp;
  const [build, haproxy] = [app.build?.context, app.haproxy && "set"];
  const shown = { image, build, container, check, host, path, tcp, haproxy };
  const describeSet = (...settings: (keyof typeof shown)[]) =>
    settings
      .filter((key) => shown[key] !== undefined)
      .map((key) => `${key} is ${String(shown[key])}`);
  const [source, secondSource] = describeSet("image", "build", "container");
  const [externalRoute] = describeSet("host", "path", "tcp");
  const [needsPort] = describeSet("container", "check", "host", "path", "tcp", "haproxy");
  const [needsHttp] = describeSet("check", "host", "path");
  const folders = [
    ...[app.volumes, app.sharedVolumes].flatMap(Object.values<string>),
    ...Object.keys(app.hostFolders),
  ];
  const uploadKey = ["files", "secrets", "secretEnvironment", "assets"].find((key) =>
    keys.includes(key),
  );
  const nonJobKey = nonJobKeys.find((key) => keys.includes(key));
  const jobOnlyKey = Object.keys(scheduleSettings).find(
    (key) => key !== "schedule" && keys.includes(key),
  );
  return [
    app.internal &&
      externalRoute &&
      `.internal is true, but ${externalRoute}, which is for requests from outside; remove one`,
    source === undefined &&
      " has no image, build or container; set one of them, for example image: nginx:1.30",
    secondSource &&
      `.${source!}, and ${secondSource}, but an app has one of them; remove the other`,
    duplicateFolderError(folders),
    app.containerOptions.readOnly === true &&
      uploadKey &&
      `.containerOptions.readOnly is true, but Docker cannot copy ${uploadKey} into a read-only container; remove one of them`,
    ...programConflicts("app", app, needsPort),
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
      nonJobKey &&
      `.schedule is set, but a job gets no requests and has no part in a release; remove ${nonJobKey}`,
    schedule === undefined &&
      container === undefined &&
      jobOnlyKey &&
      `.${jobOnlyKey} is set, but schedule is not; set it, for example "0 3 * * *"`,
    ...(container === undefined ? [] : keys)
      .filter((key) => !unmanagedContainerKeys.includes(key))
      .map(
        (key) =>
          `.${key} is set, but ${container!} is a container of your own, which it does not concern; remove it`,
      ),
  ].filter((error) => typeof error === "string");
}
