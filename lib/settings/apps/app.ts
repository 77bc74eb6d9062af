/** The setting `app` of a group: the user's container that runs beside each member. */
import { auto, hostPort } from "../allocate.ts";
import { haproxyLines } from "./balancer.ts";
import {
  flag,
  integer,
  json,
  optionalText,
  truth,
  type Values,
  type Setting,
} from "../values/kinds.ts";
import { type Form, matching } from "../values/reader.ts";
import { shortName } from "../groups.ts";
import { type FromEnvFiles, programSettings } from "../program/program.ts";
import { scheduleSettings } from "./schedule.ts";
import { argumentList } from "../program/commands.ts";
import { containerOptionsSetting } from "../program/containerOptions.ts";
import { mountSettings } from "./mounts.ts";
import { absolutePath } from "../values/paths.ts";
import { newInstances, reloadsBalancer, successors } from "../values/effects.ts";

const hostPattern =
  /^(?=.{1,253}$)(\*\.)?[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/i;

const hostName: Form<string> = {
  allowed: "a host name, for example shop.example.com, or *.example.com for all below one",
  parse: (received) => matching(hostPattern)(received)?.toLowerCase(),
};

const alias = {
  allowed: "up to 63 letters, digits, dots, dashes and underscores",
  parse: matching(/^[a-zA-Z0-9][\w.-]{0,62}$/),
};

/** Where the health agent answers in an instance. */
export const healthAgentPort = 29_746;

export const appSettings = {
  image: programSettings.image,
  build: programSettings.build,
  container: optionalText({
    description: "The name, on the cluster's network, of your own containers that serve as the app",
    meaning: "none; then image or build must be set",
    allowed: "the name or a network alias of containers, for example api",
    parse: matching(/^[a-zA-Z0-9][\w.-]*$/),
    change: reloadsBalancer,
    sharing: "printAndCopy",
  }),
  port: programSettings.port,
  check: programSettings.check,
  checkCommand: programSettings.checkCommand,
  host: {
    type: "string",
    argument: "string | readonly string[]",
    description: "The host name that the balancer routes to the app",
    allowed: `${hostName.allowed}, or a list of them`,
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
    sharing: "printAndCopy",
  } satisfies Setting<string | readonly string[] | undefined>,
  redirect: flag(false, {
    description: "Whether to redirect requests for the app's other host names to the first one",
    change: reloadsBalancer,
    sharing: "printOnly",
  }),
  path: optionalText({
    description: "The path prefix that the balancer routes to the app",
    meaning: "any",
    allowed: "a path that begins with /, of letters, digits and characters of . _ ~ / -",
    parse: matching(/^\/[\w.~/-]*$/),
    change: reloadsBalancer,
    sharing: "printAndCopy",
  }),
  stripPath: flag(false, {
    description: "Whether to strip the path prefix before forwarding requests to the app",
    change: reloadsBalancer,
    sharing: "printAndCopy",
  }),
  haproxy: haproxyLines("requests to this app"),
  tcp: optionalText({
    ...hostPort,
    description: "The balancer's TCP port for a non-HTTP app",
    meaning: "none; then it speaks HTTP",
    change: "the balancer is replaced, unless there are two",
    sharing: "printAndCopy",
    copyAs: () => auto,
  }),
  ports: programSettings.ports,
  internal: flag(false, {
    description:
      "Whether the app is reachable only by other apps, even though it has a health check",
    change: reloadsBalancer,
    sharing: "printAndCopy",
  }),
  aliases: json<readonly string[]>("array", {
    argument: "readonly string[]",
    description:
      "Further names, in addition to the group's, by which other containers reach the app",
    allowed: `a list of names, each of ${alias.allowed}`,
    change: "a proxy for the name is added or removed, without downtime",
    read: (reader, key) => reader.readEach(key, alias.allowed, alias.parse),
    sharing: "printAndCopy",
  }),
  after: programSettings.after,
  entrypoint: programSettings.entrypoint,
  command: programSettings.command,
  release: argumentList({
    description:
      "A command that runs once per cluster before the new instances start, such as a database migration. It is passed as " +
      "arguments to the entrypoint",
    sharing: "copyOnly",
  }),
  releaseTimeout: integer([1, 86_400], {
    description: "Seconds to wait for the release command to finish",
    default: "600",
    sharing: "printAndCopy",
  }),
  environment: programSettings.environment,
  envFile: programSettings.envFile,
  secretEnvironment: programSettings.secretEnvironment,
  secrets: programSettings.secrets,
  files: programSettings.files,
  ...mountSettings,
  assets: optionalText({
    description:
      "A directory of files with content-hashed names. The previous version's files are also served",
    meaning: "none",
    ...absolutePath,
    change: "takes effect with the next release",
    sharing: "printAndCopy",
  }),
  network: optionalText({
    description:
      "The name of an isolated network, shared only with the balancer and other apps that specify the same name",
    meaning: "the cluster's, with all members and apps",
    ...shortName,
    change: "new instances start, and a new network replaces the balancer",
    sharing: "printAndCopy",
  }),
  limits: programSettings.limits,
  user: programSettings.user,
  init: flag(false, {
    description:
      "Whether to run a small init process that forwards signals and reaps zombie processes",
    change: newInstances,
    sharing: "printAndCopy",
  }),
  containerOptions: containerOptionsSetting,
  stopFirst: optionalText({
    ...truth,
    argument: "boolean",
    meaning:
      "true for a single instance that has a VOLUME of its image in sharedVolumes or hostFolders",
    description:
      "Whether to stop an instance before starting its replacement, so that the two never run at the same time",
    change: successors,
    sharing: "printAndCopy",
  }),
  ...scheduleSettings,
  startTimeout: integer([1, 3600], {
    description: "Seconds to wait for a new instance to pass its health check",
    default: "60",
    sharing: "printAndCopy",
  }),
  minUptime: programSettings.minUptime,
  stopTimeout: integer([0, 86_400], {
    description:
      "Seconds to wait for an instance to finish in-flight requests, and then again for it to exit",
    default: "10",
    change: newInstances,
    sharing: "printAndCopy",
  }),
};

export type App = Values<typeof appSettings> & FromEnvFiles;

/** Whether the app's containers are managed by the cluster rather than by the user. */
export function hasInstances({ container }: App): boolean {
  return container === undefined;
}
