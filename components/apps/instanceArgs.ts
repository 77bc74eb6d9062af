import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { readUploads, withMode } from "../../lib/cluster/files/uploads.ts";
import type { AppPlan, PlannedContainer, PlannedInstance } from "../../lib/apps/plan/app.ts";
import { isInFolder, stagedPath } from "../../lib/apps/volumeFiles.ts";
import { commonArgs, optionArgs, settledInputs } from "../../lib/cluster/containers/args.ts";
import { describeUserContainer } from "../../lib/cluster/containers/userContainer.ts";
import { type Mount, scratchLabels } from "../../lib/docker/mounts.ts";
import {
  appLabel,
  appRole,
  checkCommandLabel,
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
} from "../../lib/naming/labels.ts";
import type { App } from "../../lib/settings/apps/app.ts";
import { hostFoldersOf } from "../../lib/settings/apps/mounts.ts";
import { envArgs, uploadArgs } from "../cluster/userContainer.ts";
import { checkedMounts, readImageFolders } from "../planning/checks/dataChecks.ts";
import { isUnitTest } from "../runtime/runMode.ts";
import { withKeptVariables } from "../../lib/migrations/envFileSpecs.ts";
import { isUnchangedLegacy, legacyAliases } from "../../lib/migrations/earlyInstances.ts";
import type { MountedVolume } from "./appVolumes.ts";
import { commandArgs } from "./commandArgs.ts";
import type { ContainerContext } from "./containerContext.ts";
import { healthCheckArgs } from "./healthCheckArgs.ts";

/** An instance with its volumes, and the properties that depend on its image. */
export interface PreparedInstance {
  readonly instance: PlannedInstance;
  /** The volumes that the settings name. */
  readonly volumes: readonly MountedVolume[];
  /** See {@link isUnchangedLegacy}. */
  readonly isLegacy: pulumi.Output<boolean>;
  /** The volumes for the folders in which the image keeps data, and which the settings do not name. */
  readonly folders: pulumi.Output<readonly Mount[]>;
  /** Both kinds of volumes. */
  readonly mounts: pulumi.Output<Mount[]>;
}

export function prepareInstance(
  { plan, image, engine }: ContainerContext,
  instance: PlannedInstance,
  volumes: readonly MountedVolume[],
): PreparedInstance {
  const { recorded } = instance;
  const wanted = {
    labels: new Map(Object.entries(instanceLabels(plan, instance))),
    aliases: legacyAliases(ownAlias(instance), plan.group, plan.app.port),
    files: plan.secretFiles,
  };
  const keepsRunningWith = (image: string) =>
    plan.app.network === undefined && isUnchangedLegacy(recorded, { image, ...wanted });
  // Known in a preview unless it really depends on the image.
  const isLegacy =
    recorded && keepsRunningWith(recorded.image)
      ? image.apply(keepsRunningWith)
      : pulumi.output(false);
  const folders = pulumi
    .all([image, isLegacy])
    .apply(async ([image, isLegacy]) =>
      isLegacy || isUnitTest()
        ? []
        : checkedMounts(instance.data, await readImageFolders(engine, image)),
    );
  // Not inside an `apply`, which a preview skips for a new image: a saved plan would lack the dependencies on the volumes.
  const named = pulumi.output(volumes.map(({ path, name }) => ({ path, name })));
  const mounts = pulumi.all([named, folders]).apply((all) => all.flat());
  return { instance, volumes, isLegacy, folders, mounts };
}

/**
 * The container of an app instance.
 *
 * The container is auto-named, so that the old and the new container can coexist. Pulumi does not start it: the release
 * (see `lib/apps/release/release.ts`) or the scheduler does.
 */
export function instanceArgs(
  context: ContainerContext,
  { instance, isLegacy, mounts }: PreparedInstance,
): docker.ContainerArgs {
  const { plan, hasProxy } = context;
  const { group, app } = plan;
  const { schedule } = app;
  const aliases = [ownAlias(instance), hasProxy ? `instances.${group}` : group];
  const keptAliases = legacyAliases(ownAlias(instance), group, app.port);
  // Jobs have no release to install staged files. An otherwise unchanged container is not replaced just to stage them.
  const { hasSameSettings, recorded } = instance;
  const isUnchanged = hasSameSettings && !recorded!.labels.has(scheduleLabel);
  const skipsStaging = (path: string) =>
    schedule !== undefined || (isUnchanged && recorded!.files.has(path));
  const isStaged = mounts.apply(
    (mounts) => (file: string) =>
      mounts.some(({ path }) => isInFolder(file, path)) && !skipsStaging(file),
  );
  return {
    ...appArgs(context, instance),
    ...uploadsOf(context, instance, isStaged),
    ...commandArgs(context, instance, app.command),
    ...healthCheckArgs(context, instance),
    hostname: instance.hostname,
    volumes: mounts.apply((mounts) => (mounts.length > 0 ? mounts.map(volumeArgs) : undefined)),
    labels: labelList(instanceLabels(plan, instance)),
    restart: schedule === undefined ? "always" : "no",
    start: isLegacy,
    mustRun: isLegacy,
    // Resolved as one value: the provider crashes in a preview if only the aliases are unknown.
    networksAdvanced: pulumi
      .all([context.network, isLegacy])
      .apply(([name, isLegacy]) => [{ name, aliases: isLegacy ? keptAliases : aliases }]),
  };
}

/**
 * The container of an app's `release` command, which the release also starts. It has no network alias, and of the
 * volumes only the shared ones: the old instances still use theirs.
 */
export function releaseArgs(
  context: ContainerContext,
  container: PlannedContainer,
  shared: readonly MountedVolume[],
): docker.ContainerArgs {
  const { plan, network } = context;
  const isStaged = (file: string) => shared.some(({ path }) => isInFolder(file, path));
  return {
    ...appArgs(context, container),
    ...uploadsOf(context, container, isStaged),
    ...(shared.length > 0 && { volumes: shared.map(volumeArgs) }),
    ...commandArgs(context, container, plan.app.release),
    hostname: container.hostname,
    labels: labelList(containerLabelsOf(plan, container, releaseRole)),
    restart: "no",
    start: false,
    mustRun: false,
    networksAdvanced: [{ name: network }],
  };
}

/** @param isStaged whether the release installs the file at a path of the setting `files`. */
function uploadsOf(
  { plan: { app, secretFiles }, image }: ContainerContext,
  container: PlannedContainer,
  isStaged: pulumi.Input<(path: string) => boolean>,
): Pick<docker.ContainerArgs, "uploads"> {
  if (Object.keys(app.files).length === 0)
    return secretFiles.size > 0 ? { uploads: uploadArgs(secretFiles) } : {};
  // A container that keeps running is not replaced just to let other users run its files.
  const kept = keptContainer(container);
  const keepsModes = kept?.hasProviderModes === true && image.apply((id) => id === kept.image);
  const uploads = pulumi.all([isStaged, keepsModes]).apply(([isStaged, keepsModes]) => {
    const files = readUploads(app)
      .map((file) => (file.isExecutable && !keepsModes ? withMode(file) : file))
      .map((file) => (isStaged(file.path) ? { ...file, path: stagedPath(file.path) } : file));
    return uploadArgs(secretFiles, files);
  });
  // A saved plan must know that the list will be a secret, even while its content is unknown.
  return { uploads: pulumi.secret(uploads) };
}

function appArgs({ plan, image }: ContainerContext, { spec }: PlannedContainer) {
  const app = withKeptVariables(plan.app, spec);
  const description = describeUserContainer(app, app.stopTimeout);
  const mounts = hostFoldersOf(app).map(({ path: target, source, isReadOnly: readOnly }) => ({
    type: "bind",
    source,
    target,
    readOnly,
  }));
  return {
    image,
    ...commonArgs(description, app.user),
    ...envArgs(description, app),
    ...(app.init && { init: true }),
    ...(mounts.length > 0 && { mounts }),
    // If omitted, the provider reads back the network's name and replaces the container.
    networkMode: "bridge",
    ...optionArgs(app.containerOptions),
  };
}

function volumeArgs({ path, name }: MountedVolume | Mount) {
  return { containerPath: path, volumeName: name };
}

export function settledOptions(app: App, container: PlannedContainer): string[] {
  return keptContainer(container) ? settledInputs(app.containerOptions) : [];
}

/** The state's container, unless its settings or its generation replace it. */
function keptContainer({ spec, generation, recorded }: PlannedContainer) {
  const isKept = recorded?.labels.get(specLabel) === spec && recorded.generation === generation;
  return isKept ? recorded : undefined;
}

function ownAlias({ member }: PlannedInstance): string {
  return `${member}.internal`;
}

function instanceLabels(plan: AppPlan, instance: PlannedInstance): Record<string, string> {
  const { stopFirst, checkCommand, schedule, timeZone, runTimeout } = plan.app;
  const role = schedule === undefined ? appRole : jobRole;
  return {
    ...containerLabelsOf(plan, instance, role, instance.member),
    ...scratchLabels(instance.data.scratch),
    ...(stopFirst && { [stopFirstLabel]: "true" }),
    ...(checkCommand.length > 0 && { [checkCommandLabel]: "true" }),
    ...(schedule !== undefined && { [scheduleLabel]: `${timeZone} ${schedule}` }),
    ...(runTimeout !== undefined && { [timeoutLabel]: String(runTimeout) }),
  };
}

function containerLabelsOf(
  { labels, group, image }: AppPlan,
  { spec, generation, engine }: PlannedContainer,
  role: string,
  member?: string,
): Record<string, string> {
  return {
    ...labels,
    [roleLabel]: role,
    [groupLabel]: group,
    ...(member !== undefined && { [memberLabel]: member }),
    [appLabel]: image.ref,
    [specLabel]: spec,
    [generationLabel]: generation,
    ...(engine !== undefined && { [engineLabel]: engine }),
  };
}
