/**
 * Decides which image each app runs: one that is built from a folder, one that is pulled, or that of the previous
 * version.
 */
import { isDeepStrictEqual } from "node:util";
import { type BuildSource, planBuild, type PlannedBuild } from "../../cluster/builds/builds.ts";
import { lastImage } from "../../cluster/data/lastUse.ts";
import { loginFor, type RegistryLogin } from "../../docker/images/logins.ts";
import type { ImagePullInput } from "../../docker/images/pull.ts";
import { type Registry, registryOf } from "../../docker/images/registry.ts";
import type { RunningImage } from "../../docker/images/runningImage.ts";
import { appLabel, engineLabel, groupLabel } from "../../naming/labels.ts";
import { imageName, perEngineName } from "../../naming/names.ts";
import { imageChoice, programBuild } from "../../serf/image.ts";
import type { App } from "../../settings/apps/app.ts";
import { builtImage, userBuild } from "../../cluster/builds/builtImage.ts";
import type { ResolvedTag, TagLookup } from "../../docker/images/tags.ts";
import type { RecordedInstance } from "../recorded.ts";
import type { AppImage } from "../versions.ts";
import type { AppContext, ImageContext } from "./context.ts";

export type AppImagePlan = BuiltImagePlan | PulledImagePlan;

export interface BuiltImagePlan {
  readonly kind: "built";
  /** The name with the tag. */
  readonly ref: string;
  readonly build: PlannedBuild;
  /** Where other engines pull it from; undefined if the stack has a single engine. */
  readonly registry: Registry | undefined;
  /** Whether a rollback may need the image after it has been replaced. */
  readonly isVersioned: boolean;
}

interface PulledImagePlan {
  readonly kind: "pulled";
  /** The name with the tag. */
  readonly ref: string;
  readonly pull: ImagePullInput;
  /** Undefined if the docker client's login is used. */
  readonly login: RegistryLogin | undefined;
  /** What the tag resolves to on an engine, by engine name. */
  readonly tagOn: (engine: string | undefined) => TagOnEngine;
}

interface TagOnEngine extends ResolvedTag {
  /** Whether the tag names another image than after the last `up`. */
  readonly hasMoved: boolean;
  /**
   * The ID of the image that the app's containers have there; undefined if there are none, or the engine was not
   * inspected.
   */
  readonly deployedId: string | undefined;
}

interface AppSource {
  readonly group: string;
  readonly app: Pick<App, "image" | "build">;
}

export function planAppImage(context: AppContext, source: AppSource): AppImagePlan {
  const { group, app } = source;
  const wanted = imageToPull(context, source);
  if (wanted === undefined) {
    const build = app.build!;
    const image = { ...builtImage(context, group, build), setting: `groups.${group}.app.build` };
    return planBuiltImage(context, userBuild(build, image, context.settings.secrets), true);
  }
  const { ref, image, setting, login } = wanted;
  const { recordedApps, tags, generations } = context;
  const tagOn = (engine: string | undefined): TagOnEngine => {
    const resource = context.nameOf(imageResource(group, engine));
    const recorded = recordedApps.appImages.get(resource)?.triggers ?? [];
    const running = runningWithData(context, source, engine);
    const tag = tags.get(resource) ?? { triggers: recorded, ...(running && { selected: running }) };
    const deployed = deployedInstance(context, group, engine);
    const deployedId = generations.isOffline ? undefined : deployed?.image;
    return { ...tag, hasMoved: !isDeepStrictEqual(tag.triggers, recorded), deployedId };
  };
  return { kind: "pulled", ref, pull: { image, setting }, login, tagOn };
}

/**
 * The image of an app with data, preferably that on this engine. Undefined if the app has no data yet, or if its settings
 * or a rollback name another image.
 */
export function runningWithData(
  context: ImageContext,
  { group, app }: AppSource,
  engine: string | undefined,
): RunningImage | undefined {
  const { apps, appImages, releaseRecord } = context.recordedApps;
  const instance =
    deployedInstance(context, group, engine) ??
    [...apps.values()].find(({ labels }) => labels.get(groupLabel) === group);
  if (context.rollback?.[group] !== undefined) return undefined;
  if (instance === undefined) return lastImage(context.lastUses, group, app.image);
  if (instance.data.length === 0 || instance.labels.get(appLabel) !== app.image) return undefined;
  // After a refresh or a destroy, the image's resource may have a later image.
  const released = releaseRecord.versions[0]?.[group];
  const digest =
    [...appImages.values()].find(({ id }) => id === instance.image)?.digest ??
    (released?.name === app.image ? released?.reference.split("@")[1] : undefined) ??
    context.lastUses.find(({ image }) => image?.id === instance.image)?.image?.digest;
  return { id: instance.image, digest };
}

/** One of the containers that a group has on an engine, according to the state. */
function deployedInstance(
  { recordedApps }: ImageContext,
  group: string,
  engine: string | undefined,
): RecordedInstance | undefined {
  return [...recordedApps.apps.values()].find(
    ({ labels }) => labels.get(groupLabel) === group && labels.get(engineLabel) === engine,
  );
}

/** Plans the image of one of this project's Go programs. It has the builder of the Serf image, and so that builder's cache. */
export function planSupportImage(
  context: AppContext,
  name: string,
  program: "proxy" | "scheduler",
): BuiltImagePlan {
  const { names, settings, fallbacks } = context;
  const choice = imageChoice(settings, fallbacks);
  const source = programBuild(program, imageName(names.prefix, name), choice);
  return planBuiltImage(context, source, false);
}

function planBuiltImage(
  context: AppContext,
  source: BuildSource,
  isVersioned: boolean,
): BuiltImagePlan {
  const { settings } = context;
  const registry = settings.registry === undefined ? undefined : registryOf(settings);
  const build = planBuild(context, source);
  return { kind: "built", ref: source.image, build, registry, isVersioned };
}

export interface WantedImage extends Pick<TagLookup, "image" | "setting" | "login" | "followsTag"> {
  /** The name under which the app's version is shown. */
  readonly ref: string;
}

/** Undefined if the app's image is built. */
export function imageToPull(context: ImageContext, source: AppSource): WantedImage | undefined {
  const { group, app } = source;
  const rollback = context.rollback?.[group];
  // Under another name the same image would look like a new version to the next preview.
  const rollbackImage = rollback && !isDeployedAs(rollback, context, source) ? rollback : undefined;
  const image = rollbackImage?.reference ?? app.image;
  if (image === undefined) return undefined;
  return {
    ref: rollbackImage?.name ?? image,
    image,
    setting: `groups.${group}.app.image`,
    login: loginFor(image, context.logins),
    followsTag: rollback === undefined,
  };
}

/** The name with the tag of an app's image. */
export function imageRefOf(context: ImageContext, source: AppSource): string {
  return (
    imageToPull(context, source)?.ref ?? builtImage(context, source.group, source.app.build!).ref
  );
}

/** The name of the resource of an app's pulled image, without the cluster's prefix. */
export function imageResource(group: string, engine: string | undefined): string {
  return perEngineName({ name: engine }, `${group}-app`);
}

/** Whether the settings name this image of a version, and the state still has it under that name. */
function isDeployedAs(
  { name, reference }: AppImage,
  context: ImageContext,
  source: AppSource,
): boolean {
  const recorded = [...context.recordedApps.appImages.values()];
  const named = recorded.filter((other) => other.name === name);
  if (named.length === 0) return false;
  const { image, build } = source.app;
  const configured = build === undefined ? image : builtImage(context, source.group, build).ref;
  if (name !== configured) return false;
  // The name alone is not enough: a tag can move, and a folder that is built again can yield another image.
  const wanted = reference.split("@").at(-1);
  // With several engines, only the pulled copies of a built image have its digest.
  const wantedIds = recorded.flatMap(({ digest, id }) => ([digest, id].includes(wanted) ? id : []));
  return named.every(({ id }) => wantedIds.includes(id));
}
