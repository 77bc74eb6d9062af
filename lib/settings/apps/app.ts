/** The setting `app` of a group: the user's container that runs beside each member. */
import { haproxyLines } from "./balancer.ts";
import {
  flag,
  inputMap,
  integer,
  optionalText,
  readGiven,
  type Values,
  wholeNumber,
  type Setting,
} from "../values/kinds.ts";
import { type Form, matching } from "../values/reader.ts";
import { buildSetting } from "./build.ts";
import { limits } from "../parts.ts";
import { scheduleSettings } from "./schedule.ts";
import { newInstances, successors, texts, stringMap } from "../strings.ts";

const hostPattern =
  /^(?=.{1,253}$)(\*\.)?[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/i;

const hostName: Form<string> = {
  allowed: "a host name, for example shop.example.com, or *.example.com for all below one",
  parse: (received) => matching(hostPattern)(received)?.toLowerCase(),
};

const reloadsBalancer = "the balancer reloads; no request fails";

const port = wholeNumber(1, 65535);

const absolutePath = { allowed: "an absolute path below /", parse: matching(/^\/./) };

const volumeName: Form<string> = {
  allowed: "lower-case letters, digits and dashes, beginning with a letter",
  parse: matching(/^[a-z][a-z0-9-]{0,30}$/),
};

function volumes(description: string, change: string, names = volumeName) {
  return stringMap(
    { description, change, allowed: "a map from names to absolute paths in the container" },
    names,
    absolutePath,
  );
}

/**
 * The total size limit of an app's `files`, in MB. Pulumi stores their content in the state, and needs about 60 times
 * as much memory.
 */
export const filesLimit = 10;

export const appSettings = {
  image: optionalText({
    argument: "pulumi.Input<string>",
    description: "The image, from a registry or on the engine",
    meaning: "none; then build or container must be set",
    allowed: "an image reference, for example nginx:1.29",
    parse: matching(/^[a-z0-9][\w./:@-]*$/),
    change: newInstances,
  }),
  build: buildSetting,
  container: optionalText({
    description: "The name, on the cluster's network, of containers of your own that are the app",
    meaning: "none; then image or build must be set",
    allowed: "the name or a network alias of containers, for example api",
    parse: matching(/^[a-zA-Z0-9][\w.-]*$/),
    change: reloadsBalancer,
  }),
  port: optionalText({
    ...port,
    description: "The port at which the app listens",
    meaning: "none; then it is a worker, which gets no requests",
    change: newInstances,
  }),
  check: optionalText({
    description: "The path that answers with a status below 400 when the app can take requests",
    meaning: "the port accepts connections",
    allowed: "a path that begins with /, without spaces",
    parse: matching(/^\/\S*$/),
    change: reloadsBalancer,
  }),
  host: {
    type: "string",
    argument: "string | readonly string[]",
    description: "The host name of the requests that the balancer sends to the app",
    allowed: `${hostName.allowed}; or a list of them`,
    default: "",
    meaning: "any",
    change: reloadsBalancer,
    read: (reader, key) => {
      // An empty list is rejected as well: the app would get all requests.
      if (!/^\[[^\]]/.test(reader.textOf(key) ?? "")) {
        return reader.read<string | undefined>(key, undefined, hostName);
      }
      const names = new Set(reader.readEach(key, hostName.allowed, hostName.parse));
      return names.size > 1 ? [...names] : [...names][0];
    },
  } satisfies Setting<string | readonly string[] | undefined>,
  redirect: flag(false, {
    description: "Whether requests for its other host names are redirected to the first",
    change: reloadsBalancer,
  }),
  path: optionalText({
    description: "With what the path of these requests begins",
    meaning: "any",
    allowed: "a path that begins with /, of letters, digits and characters of . _ ~ / -",
    parse: matching(/^\/[\w.~/-]*$/),
    change: reloadsBalancer,
  }),
  stripPath: flag(false, {
    description: "Whether the app gets these requests without that beginning",
    change: reloadsBalancer,
  }),
  haproxy: haproxyLines("these requests", reloadsBalancer),
  tcp: optionalText({
    ...port,
    description: "The balancer's port for an app that does not speak HTTP",
    meaning: "none; then it speaks HTTP",
    change: "the balancer's container is replaced, unless there are two",
  }),
  internal: flag(false, {
    description: "Whether only other apps reach it, although it has a check",
    change: reloadsBalancer,
  }),
  after: texts({
    description: "The groups whose apps must answer before it starts",
    allowed: "a list of names",
  }),
  command: texts({
    argument: "readonly pulumi.Input<string>[]",
    description: "The arguments of the image's entry point, instead of the image's own",
    allowed: "a list of strings",
  }),
  release: texts({
    description:
      "A command that runs once in the cluster before the new instances start, such as a database's migration; the " +
      "arguments of the image's entry point",
    allowed: "a list of strings",
  }),
  releaseTimeout: integer([1, 86_400], {
    description: "Seconds until that command must have finished",
    default: "600",
  }),
  environment: stringMap(
    {
      argument: inputMap,
      description: "Environment variables, in plain text",
      allowed: "a map from names to strings",
    },
    { allowed: "names without = and spaces", parse: matching(/^[^=\s]+$/) },
  ),
  secretEnvironment: stringMap(
    {
      description: "Environment variables, and the entries of the setting secrets that they have",
      allowed: "a map from names to names",
    },
    {
      allowed: "letters, digits and underscores, not beginning with a digit",
      parse: matching(/^[a-zA-Z_]\w*$/),
    },
  ),
  secrets: texts({
    description: "Entries of the setting secrets, each a file in /run/secrets",
    allowed: "a list of names",
  }),
  files: stringMap(
    {
      description: `Files in the container, which have the content of files of this machine; at most ${filesLimit} MB together`,
      allowed: "a map from absolute paths to paths such as ./site.conf",
    },
    { ...absolutePath, allowed: "absolute paths below /" },
    { allowed: "the path of a file", parse: matching(/./s) },
  ),
  volumes: volumes("Volumes of each instance, which outlive its container", successors),
  sharedVolumes: volumes(
    "Volumes that all instances use at the same time, during a release the old ones beside the new",
    newInstances,
  ),
  detachedVolumes: volumes(
    "Previous entries of volumes or sharedVolumes without whose data the app may start; the volumes stay on the engine",
    "nothing by itself",
    // A volume that an image declares is named after its folder.
    { allowed: "letters, digits and dashes", parse: matching(/^[a-zA-Z0-9-]+$/) },
  ),
  assets: optionalText({
    description:
      "A folder with files whose names change with their content; those of the previous version are served as well",
    meaning: "none",
    ...absolutePath,
    change: "nothing, until the next release",
  }),
  network: optionalText({
    description:
      "The name of a network that the app shares with the others that name it, and with the balancer alone",
    meaning: "the cluster's, with all members and apps",
    allowed: "up to 16 lower-case letters, digits and dashes, beginning with a letter",
    parse: matching(/^[a-z][a-z0-9-]{0,15}$/),
    change: `${newInstances}; with another network the balancer is replaced`,
  }),
  limits: limits(readGiven, {
    description: "The most memory and CPUs of an instance",
    meaning: "no limits",
    change: newInstances,
  }),
  user: optionalText({
    description: "The user and the group as which it runs",
    meaning: "the image's",
    allowed: "a name or an ID, also with a group, for example 1000:1000",
    parse: matching(/^[\w.-]+(:[\w.-]+)?$/),
    change: newInstances,
  }),
  init: flag(false, {
    description: "Whether a small init process passes signals on and removes zombies",
    change: newInstances,
  }),
  stopFirst: flag(false, {
    description:
      "Whether an instance stops before its successor starts, so that it never runs twice",
    change: successors,
  }),
  ...scheduleSettings,
  startTimeout: integer([1, 3600], {
    description: "Seconds until a new instance must answer",
    default: "60",
  }),
  minUptime: optionalText({
    ...wholeNumber(0, 3600),
    description: "Seconds that an instance must run without exiting before it counts as healthy",
    meaning: "5 for a worker, 0 for an app with a port",
    change: "nothing, until the next release",
  }),
  stopTimeout: integer([0, 86_400], {
    description: "Seconds that an instance has for its last requests, and then for its end",
    default: "10",
    change: newInstances,
  }),
};

export type App = Values<typeof appSettings>;

/** The entries of the setting `secrets` that an app has as files. */
export function secretsOf({ secrets, secretEnvironment }: App): string[] {
  return [...new Set([...secrets, ...Object.values(secretEnvironment)])];
}

/** Whether the app's containers are managed by the cluster rather than by the user. */
export function hasInstances({ container }: App): boolean {
  return container === undefined;
}
