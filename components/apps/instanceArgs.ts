import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { logging } from "../../lib/agents/config.ts";
import { dataFolders, makeVolumes } from "../../lib/apps/dataFolders.ts";
import { filesIn, readFiles } from "../../lib/apps/files.ts";
import { goesOn, type RecordedInstance } from "../../lib/apps/recorded.ts";
import type { GroupApp, DeclaredJoiner } from "../../lib/plan/members.ts";
import {
  isWaitingEntry,
  type OtherApp,
  programBehind,
  readingEntry,
  secretsFolder,
  shell,
  waitingEntry,
} from "../../lib/apps/entry.ts";
import {
  appLabel,
  appRole,
  engineLabel,
  generationLabel,
  groupLabel,
  jobRole,
  labelList,
  memberLabel,
  releaseRole,
  roleLabel,
  scheduleLabel,
  specLabel,
  stopFirstLabel,
  timeoutLabel,
} from "../../lib/cluster/labels.ts";
import { orUnknown } from "../../lib/cluster/resourceTypes.ts";
import { cpuPeriod, cpuQuota, hashOf } from "../../lib/containers/description.ts";
import { type NamedEngine, onEngine } from "../../lib/engine/scope.ts";
import { UserError } from "../../lib/host/errors.ts";
import { forReader } from "../../lib/host/wording.ts";
import { type App, secretsOf } from "../../lib/settings/app.ts";
import type { StackPlan } from "../stack/plan.ts";
import { changesNothing, isUnitTest } from "../stack/unitTest.ts";
import type { AppVolume } from "./appVolumes.ts";

export interface ContainerPlace {
  readonly plan: StackPlan;
  readonly groupApp: GroupApp;
  readonly network: pulumi.Input<string>;
  readonly image: pulumi.Output<string>;
  /** Its name with the tag. */
  readonly version: string;
  readonly instance: DeclaredJoiner;
  readonly named: NamedEngine | undefined;
}

/** The provider does not notice when some settings of a container, such as the user, are taken out. */
function specOf(app: App, id: string, others: readonly OtherApp[] = []): string {
  const { command, environment, limits, user, init, secrets, volumes } = app;
  const { stopFirst, release, secretEnvironment, sharedVolumes } = app;
  const base = { id, command, environment, limits, user, init, secrets, volumes };
  // What came later counts only if it is set, so that the hashes of running stacks stay.
  const later = { release, secretEnvironment, files: readFiles(app), sharedVolumes, others };
  const set = Object.entries(later).filter(([, value]) => hasAny(value));
  return hashOf({ ...base, ...(stopFirst && { stopFirst }), ...Object.fromEntries(set) });
}

/**
 * The container of an instance of an app. What the settings leave open is the engine's default, and not the hardening of
 * the agents: ordinary images expect to start as root, with a root file system that they can write to.
 *
 * It has no name: Pulumi gives it a new one each time, so that the old and the new one can exist at the same moment. Pulumi
 * does not start it either: that is a part of the release, see `lib/apps/release.ts`, or of the clock.
 */
export function instanceArgs(
  place: ContainerPlace,
  volumes: readonly AppVolume[],
): docker.ContainerArgs {
  const { plan, groupApp, image, instance } = place;
  const { group, app } = groupApp;
  const { schedule, timeZone, runTimeout } = app;
  const former = plan.engineState.recorded.apps.get(instance.name);
  const others = othersBefore(place);
  const spec = specOf(app, instance.id, others);
  const role = schedule === undefined ? appRole : jobRole;
  const labels = {
    ...labelsOf(place, role, spec, plan.engineState.ofApp(instance.name), instance.name),
    ...(app.stopFirst && { [stopFirstLabel]: "true" }),
    ...(schedule !== undefined && { [scheduleLabel]: `${timeZone} ${schedule}` }),
    ...(runTimeout !== undefined && { [timeoutLabel]: String(runTimeout) }),
  };
  const own = `${instance.name}.internal`;
  // Before all apps of an `up` were one release, the balancer's program found an instance by a name with its port.
  const withPort = app.port === undefined ? [] : [`${app.port}.${own}`];
  const formerAliases = [own, ...withPort, group];
  const files = secretFiles(place);
  const wanted = { labels: new Map(Object.entries(labels)), aliases: formerAliases, files };
  const goesOnWith = (image: string) =>
    app.network === undefined && goesOn(former, { image, ...wanted });
  // Known in a preview unless it really depends on the image.
  const isFormer =
    former && goesOnWith(former.image) ? image.apply(goesOnWith) : pulumi.output(false);
  const folders = pulumi
    .all([image, isFormer])
    .apply(async ([image, isFormer]) => (isFormer ? [] : await foldersOf(place, image, former)));
  return {
    ...commonArgs(place),
    ...programArgs(place, app.command, spec, former, others),
    hostname: instance.id,
    volumes: folders.apply((folders) => {
      const all = [...volumes, ...folders];
      return all.length > 0
        ? all.map(({ path, name }) => ({ containerPath: path, volumeName: name }))
        : undefined;
    }),
    labels: labelList(labels),
    restart: schedule === undefined ? "always" : "no",
    start: isFormer,
    mustRun: isFormer,
    // As a whole: the provider crashes in a preview if only the aliases are unknown.
    networksAdvanced: pulumi
      .all([place.network, isFormer])
      .apply(([name, isFormer]) => [{ name, aliases: isFormer ? formerAliases : [own, group] }]),
  };
}

/** The container of the command `release` of an app, which the release starts as well. It has no data and no name on the network. */
export function releaseArgs(place: ContainerPlace): docker.ContainerArgs {
  const { group, app, instances } = place.groupApp;
  const { engineState } = place.plan;
  const id = `${group}-release`;
  const spec = specOf(app, id);
  const members = instances.map(({ name }) => name);
  const generation = engineState.ofRelease(group, members);
  return {
    ...commonArgs(place),
    ...programArgs(place, app.release, spec, engineState.recorded.releases.get(group)),
    hostname: id,
    labels: labelList(labelsOf(place, releaseRole, spec, generation)),
    restart: "no",
    start: false,
    mustRun: false,
    networksAdvanced: [{ name: place.network }],
  };
}

function commonArgs(place: ContainerPlace) {
  const { app } = place.groupApp;
  const { memory, cpus } = app.limits;
  const uploads = [
    // Files, not variables, which everybody sees who may inspect the container.
    ...[...secretFiles(place)].map(([file, text]) => ({ file, content: pulumi.secret(text) })),
    ...readFiles(app).map(({ path: file, content: contentBase64, isExecutable: executable }) => ({
      file,
      contentBase64,
      ...(executable && { executable }),
    })),
  ];
  return {
    image: place.image,
    ...(hasAny(app.environment) && {
      envs: Object.entries(app.environment).map(([name, value]) => orUnknown(`${name}=${value}`)),
    }),
    ...(app.user !== undefined && { user: app.user }),
    ...(app.init && { init: true }),
    ...(uploads.length > 0 && { uploads }),
    ...(memory !== undefined && { memory, memorySwap: memory }),
    ...(cpus !== undefined && { cpuPeriod, cpuQuota: cpuQuota({ cpus }) }),
    securityOpts: ["no-new-privileges=true"],
    logDriver: logging.driver,
    logOpts: { ...logging.options },
    stopTimeout: app.stopTimeout,
    destroyGraceSeconds: app.stopTimeout,
    // If omitted, the provider reads back the network's name and replaces the container.
    networkMode: "bridge",
  };
}

/**
 * The program of a container, behind the shells that it needs; see `lib/apps/entry.ts`.
 *
 * @param former the container of this kind after the last `up`.
 * @param others the apps for which it waits, if its image has a shell.
 */
function programArgs(
  place: ContainerPlace,
  command: readonly string[],
  spec: string,
  former: RecordedInstance | undefined,
  others: readonly OtherApp[] = [],
) {
  const { plan, groupApp, image, named } = place;
  const { secretEnvironment } = groupApp.app;
  const own = command.length > 0 ? [...command] : undefined;
  const reading = hasAny(secretEnvironment) ? readingEntry(secretEnvironment) : [];
  if (others.length + reading.length === 0) return own && { command: own };
  const hasShell = async (image: string) => {
    const isSame = former?.image === image && former.labels.get(specLabel) === spec;
    if (isSame) return isWaitingEntry(former.entry);
    // To look, a container is made, which is not for a preview.
    if (changesNothing()) return true;
    return (await onEngine(named, () => filesIn(image, shell, plan.labels))) !== undefined;
  };
  const waiting =
    others.length === 0
      ? pulumi.output([])
      : image.apply(async (image) => ((await hasShell(image)) ? waitingEntry(others) : []));
  const entry = waiting.apply((waiting) => [...waiting, ...reading]);
  // Without an engine a preview cannot say more of a new one.
  const known = pulumi.runtime.isDryRun() ? (former?.command ?? command) : undefined;
  return {
    entrypoints: entry.apply((entry) => (entry.length > 0 ? entry : undefined)),
    command: pulumi.all([image, entry]).apply(async ([image, entry]) => {
      if (entry.length === 0) return own;
      if (isUnitTest()) return [...command];
      return [...(await onEngine(named, () => programBehind(image, command, known)))];
    }),
  };
}

/** The volumes of the folders in which an image keeps data. */
async function foldersOf(
  { plan, groupApp: { group, app }, instance, named }: ContainerPlace,
  image: string,
  former: RecordedInstance | undefined,
) {
  if (isUnitTest()) return [];
  const data = {
    setting: `groups.${group}.app.volumes`,
    volumes: { ...app.sharedVolumes, ...app.volumes },
    former,
    prefix: `${plan.names.prefix}-${instance.id}`,
  };
  return await onEngine(named, async () => {
    const { folders, warnings } = await dataFolders(image, data).catch((error: unknown) => {
      // Pulumi prints it without a stack trace.
      throw error instanceof UserError ? new pulumi.RunError(error.message) : error;
    });
    for (const warning of warnings) void pulumi.log.warn(forReader(warning));
    if (!changesNothing()) await makeVolumes(folders, plan.labels);
    return folders;
  });
}

/** The apps that must answer before an instance starts, as its network names them. */
function othersBefore({ plan, groupApp: { app }, instance }: ContainerPlace): OtherApp[] {
  return plan.agents.apps.flatMap(({ group, app: { port, network }, instances }) =>
    app.after.includes(group) &&
    // One without a port cannot be asked, and with several engines those on others have no name there.
    port !== undefined &&
    network === app.network &&
    instances.some(({ engine }) => engine === instance.engine)
      ? [{ host: group, port }]
      : [],
  );
}

function labelsOf(
  { plan, groupApp: { group }, version, instance: { engine } }: ContainerPlace,
  role: string,
  spec: string,
  generation: string,
  member?: string,
) {
  return {
    ...plan.labels,
    [roleLabel]: role,
    [groupLabel]: group,
    ...(member !== undefined && { [memberLabel]: member }),
    [appLabel]: version,
    [specLabel]: spec,
    [generationLabel]: generation,
    ...(engine !== undefined && { [engineLabel]: engine }),
  };
}

function secretFiles({ plan, groupApp: { app } }: ContainerPlace): ReadonlyMap<string, string> {
  const { secrets } = plan.settings;
  return new Map(secretsOf(app).map((name) => [`${secretsFolder}/${name}`, secrets[name]!]));
}

function hasAny(map: object): boolean {
  return Object.keys(map).length > 0;
}
