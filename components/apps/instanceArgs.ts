import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { logging } from "../../lib/serf/config.ts";
import { dataFolders, createVolumes } from "../../lib/apps/dataFolders.ts";
import type { Mount } from "../../lib/apps/dataGuard.ts";
import { readFiles } from "../../lib/apps/files.ts";
import { goesOn, type RecordedInstance } from "../../lib/apps/recorded.ts";
import { isInFolder, stagedPath } from "../../lib/apps/volumeFiles.ts";
import type { GroupApp, PlacedMember } from "../../lib/cluster/plan/members.ts";
import {
  appLabel,
  appRole,
  engineLabel,
  generationLabel,
  groupLabel,
  jobRole,
  labelList,
  memberLabel,
  originLabels,
  releaseRole,
  roleLabel,
  scheduleLabel,
  specLabel,
  stopFirstLabel,
  timeoutLabel,
} from "../../lib/naming/labels.ts";
import { orUnknown } from "../../lib/naming/resourceTypes.ts";
import { cpuPeriod, cpuQuota } from "../../lib/cluster/containers/description.ts";
import { type NamedEngine, onEngine } from "../../lib/docker/scope.ts";
import { forReader } from "../../lib/host/wording.ts";
import { runError } from "../stack/inputError.ts";
import type { StackPlan } from "../stack/plan.ts";
import { isReadOnlyRun, isUnitTest, isRefreshOrDestroy } from "../stack/runMode.ts";
import type { AppVolume } from "./appVolumes.ts";
import { instanceData } from "./instanceData.ts";
import { othersBefore, secretFiles, specOf, withSameSettings } from "./instanceSpec.ts";
import { programArgs } from "./programArgs.ts";

export interface ContainerPlace {
  readonly plan: StackPlan;
  readonly groupApp: GroupApp;
  readonly network: pulumi.Input<string>;
  readonly image: pulumi.Output<string>;
  /** Its name with the tag. */
  readonly version: string;
  readonly instance: PlacedMember;
  readonly named: NamedEngine | undefined;
  /** Whether a proxy has the group's name. Otherwise the instance has it. */
  readonly hasProxy: boolean;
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
  const former = plan.generations.recorded.apps.get(instance.name);
  const others = othersBefore(plan, groupApp, instance);
  const spec = specOf(app, instance.id, others);
  const role = schedule === undefined ? appRole : jobRole;
  const labels = {
    ...labelsOf(place, role, spec, plan.generations.ofApp(instance.name), instance.name),
    ...(app.stopFirst && { [stopFirstLabel]: "true" }),
    ...(schedule !== undefined && { [scheduleLabel]: `${timeZone} ${schedule}` }),
    ...(runTimeout !== undefined && { [timeoutLabel]: String(runTimeout) }),
  };
  const own = `${instance.name}.internal`;
  // Before all apps of an `up` were one release, the balancer's program found an instance by a name with its port.
  const withPort = app.port === undefined ? [] : [`${app.port}.${own}`];
  const legacyAliases = [own, ...withPort, group];
  const files = secretFiles(plan, app);
  const wanted = { labels: new Map(Object.entries(labels)), aliases: legacyAliases, files };
  const goesOnWith = (image: string) =>
    app.network === undefined && goesOn(former, { image, ...wanted });
  // Known in a preview unless it really depends on the image.
  const isFormer =
    former && goesOnWith(former.image) ? image.apply(goesOnWith) : pulumi.output(false);
  const folders = pulumi
    .all([image, isFormer])
    .apply(async ([image, isFormer]) => (isFormer ? [] : await foldersOf(place, image, former)));
  const aliases = [own, place.hasProxy ? `instances.${group}` : group];
  // Nothing releases a job. A container whose settings are unchanged is not replaced for the sake of staging.
  const isDirect = (path: string) =>
    schedule !== undefined || !!withSameSettings(plan, groupApp, instance)?.files.has(path);
  // Not inside the `apply`, which a preview skips for a new image: a saved plan would lack the dependencies on the volumes.
  const mounts = pulumi.all([pulumi.output([...volumes]), folders]).apply((all) => all.flat());
  const uploadPath = (mounts: readonly Mount[]) => (file: string) =>
    mounts.some(({ path }) => isInFolder(file, path)) && !isDirect(file) ? stagedPath(file) : file;
  return {
    ...commonArgs(place),
    ...(hasAny(app.files) && {
      uploads: mounts.apply((mounts) => uploadsOf(place, uploadPath(mounts))),
    }),
    ...programArgs(place, app.command, spec, former, others),
    hostname: instance.id,
    volumes: mounts.apply((mounts) =>
      mounts.length > 0
        ? mounts.map(({ path, name }) => ({ containerPath: path, volumeName: name }))
        : undefined,
    ),
    labels: labelList(labels),
    restart: schedule === undefined ? "always" : "no",
    start: isFormer,
    mustRun: isFormer,
    // As a whole: the provider crashes in a preview if only the aliases are unknown.
    networksAdvanced: pulumi
      .all([place.network, isFormer])
      .apply(([name, isFormer]) => [{ name, aliases: isFormer ? legacyAliases : aliases }]),
  };
}

/** The container of the command `release` of an app, which the release starts as well. It has no data and no name on the network. */
export function releaseArgs(place: ContainerPlace): docker.ContainerArgs {
  const { group, app, instances } = place.groupApp;
  const { generations } = place.plan;
  const id = `${group}-release`;
  const spec = specOf(app, id);
  const members = instances.map(({ name }) => name);
  const generation = generations.ofRelease(group, members);
  return {
    ...commonArgs(place),
    ...programArgs(place, app.release, spec, generations.recorded.releases.get(group)),
    hostname: id,
    labels: labelList(labelsOf(place, releaseRole, spec, generation)),
    restart: "no",
    start: false,
    mustRun: false,
    networksAdvanced: [{ name: place.network }],
  };
}

/** @param pathOf where an entry of the setting `files` is put. */
function uploadsOf({ plan, groupApp: { app } }: ContainerPlace, pathOf = (path: string) => path) {
  return [
    // Files, not variables, which everybody sees who may inspect the container.
    ...[...secretFiles(plan, app)].map(([file, text]) => ({ file, content: pulumi.secret(text) })),
    ...readFiles(app).map(({ path, content: contentBase64, isExecutable: executable }) => ({
      file: pathOf(path),
      contentBase64,
      ...(executable && { executable }),
    })),
  ];
}

function commonArgs(place: ContainerPlace) {
  const { app } = place.groupApp;
  const { memory, cpus } = app.limits;
  const uploads = uploadsOf(place);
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

/** The volumes of the folders in which an image keeps data. */
async function foldersOf(
  { plan, groupApp, instance, named }: ContainerPlace,
  image: string,
  former: RecordedInstance | undefined,
): Promise<readonly Mount[]> {
  if (isUnitTest()) return [];
  const data = instanceData(plan, groupApp, instance);
  const prefix = `${plan.names.prefix}-${instance.id}`;
  return await onEngine(named, async () => {
    const { mounts, losses, warnings } = await dataFolders(image, data, prefix, former);
    if (losses.length > 0 && !isRefreshOrDestroy()) throw runError([...new Set(losses)].join("\n"));
    for (const warning of warnings) void pulumi.log.warn(forReader(warning));
    if (!isReadOnlyRun())
      await createVolumes(mounts, { ...plan.labels, ...originLabels(plan.lease) });
    return mounts;
  });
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

function hasAny(map: object): boolean {
  return Object.keys(map).length > 0;
}
