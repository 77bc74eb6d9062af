import { memberTags } from "../serf/config.ts";
import type { BalancedApp } from "./apps/balancedApps.ts";
import { isWildcard } from "./apps/routes.ts";
import type { ImageChoice } from "../serf/image.ts";
import { joinerName } from "../naming/names.ts";
import { readGiven, wholeNumber, readAll } from "./values/kinds.ts";
import { SettingsReader } from "./values/reader.ts";
import { isMap } from "../host/json.ts";
import { type App, appSettings, hasInstances } from "./apps/app.ts";
import { readNodeLabels } from "./engines.ts";
import { imageSettings } from "./parts.ts";
import { maxTagBytes, readTags, tagBytes } from "./tags.ts";
import { scheduleSettings } from "./apps/schedule.ts";

/** A group of joiners with the same configuration. */
export interface JoinerGroup {
  /** Also the value of the tag `role` of its members, and part of their names. */
  readonly name: string;
  readonly count: number;
  /** Additional tags of its members, without `role`. Default: none. */
  readonly tags: Readonly<Record<string, string>>;
  /** The settings of its image that differ from the stack's. Default: none. */
  readonly image: Partial<ImageChoice>;
  /** The labels that a node of a Swarm must have to run its members. Default: none. */
  readonly on: Readonly<Record<string, string>>;
  /** The container of the user's own beside each member. Default: none. */
  readonly app?: App;
}

/**
 * The tag of members that have an app: the port at which it answers, and how it is reached. The app of a member of this
 * project has a name on the cluster's network that follows from its member's, so `80` is enough; `HOST:80` names another
 * host, and `:80` the address of the member itself.
 */
export const appTag = "app";

// The groups of the settings `joiners` and `balancer`.
export const plainGroup = "joiner";
export const balancerGroup = "balancer";

/** The most joiners of a stack: a Linux bridge has 1024 ports. */
export const maxJoiners = 1000;

const allowedNames =
  "lower-case letters, digits and dashes, beginning with a letter, at most 16 characters, and not seed or host";

/** How many containers of apps there can be: while an app changes, the old and the new ones run at the same time. */
export function maxInstances(groups: readonly JoinerGroup[]): number {
  return (
    2 * groups.reduce((sum, { app, count }) => sum + (app && hasInstances(app) ? count : 0), 0)
  );
}

/** Reads the setting `groups`: maps by name or, for short, only their `count`. */
export function readGroups(reader: SettingsReader, key: string): JoinerGroup[] {
  return Object.entries(reader.readMap(key)).map(([name, group]) => {
    if (!/^[a-z][a-z0-9-]{0,15}$/.test(name) || ["seed", "host"].includes(name)) {
      reader.report(`${key} has the name ${JSON.stringify(name)}, allowed are ${allowedNames}`);
    }
    const values = isMap(group) ? group : { count: group };
    const own = new SettingsReader(values, `${key}.${name}.`, reader.report);
    own.refuseOthers(["count", "tags", "app", "on", ...Object.keys(imageSettings)]);
    return {
      name,
      count: own.readRequired("count", wholeNumber(0, maxJoiners)) ?? 0,
      tags: readTags(own, "tags"),
      image: readGiven(imageSettings, own),
      on: readNodeLabels(own, "on"),
      ...("app" in values && { app: readApp(own) }),
    };
  });
}

export function joinerNames(groups: readonly JoinerGroup[], prefix: string): string[] {
  return groups.flatMap(({ name, count }) =>
    Array.from({ length: count }, (_, position) => joinerName(prefix, name, position + 1)),
  );
}

/** With the seed and the host, which has an address on the bridge even without an agent. */
export function agentsOnHost(groups: readonly JoinerGroup[]): number {
  return groups.reduce((sum, { count }) => sum + count, 2);
}

/** The names on the engine of the networks that apps have for themselves; that of the cluster begins them. */
export function appNetworks(groups: readonly JoinerGroup[], network: string): string[] {
  const own = new Set(groups.flatMap(({ app }) => app?.network ?? []));
  return [...own].map((name) => `${network}-${name}`);
}

/** The apps that a balancer can send requests to: all but workers. */
export function balancedApps(groups: readonly JoinerGroup[]): BalancedApp[] {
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

export function groupTags(
  common: Readonly<Record<string, string>>,
  group: JoinerGroup,
): Record<string, string> {
  const { port, container } = group.app ?? {};
  return memberTags(group.name, common, {
    ...group.tags,
    ...(port !== undefined && {
      [appTag]: container === undefined ? String(port) : `${container}:${port}`,
    }),
  });
}

export function tagErrors(
  common: Readonly<Record<string, string>>,
  groups: readonly JoinerGroup[],
): string[] {
  const fault = (what: string, tags: Readonly<Record<string, string>>) =>
    tagBytes(tags) > maxTagBytes &&
    `${what} ${tagBytes(tags)} bytes in Serf's encoding, with role=${tags["role"]!}, allowed are ${maxTagBytes}; ` +
      "shorten them";
  const plain = fault("tags take", memberTags("seed", common));
  if (plain) return [plain];
  return groups
    .filter(({ count }) => count > 0)
    .map((group) => {
      const own = `groups.${group.name}.tags and tags take together`;
      return fault(group.name === plainGroup ? "tags take" : own, groupTags(common, group));
    })
    .filter((one) => one !== false);
}

function readApp(group: SettingsReader): App {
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
