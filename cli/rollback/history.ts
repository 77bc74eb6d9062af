/** The versions of a stack's apps that a rollback can restore. */
import { recordedApps } from "../../lib/apps/recorded.ts";
import { awaitRunningRelease } from "../../lib/apps/release/lock.ts";
import { readMarks } from "../../lib/apps/release/marks.ts";
import { latestRecord } from "../../lib/apps/release/record.ts";
import { changedImages, lastWriters, takesOverData } from "../../lib/apps/rollback.ts";
import { type AppImage, type Version, versionOf } from "../../lib/apps/versions.ts";
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { listOnEach } from "../../lib/docker/engine.ts";
import type { FoundContainer } from "../../lib/docker/found.ts";
import { findImage } from "../../lib/docker/images/pull.ts";
import { listOwnContainers } from "../../lib/docker/inventory.ts";
import { upCommand } from "../../lib/output/advice.ts";
import { UserError } from "../../lib/system/errors.ts";
import { engineLabel, groupLabel, memberLabel, stopFirstLabel } from "../../lib/naming/labels.ts";
import { ownerOf } from "../stack/owner.ts";
import type { Stack } from "../stack/state.ts";
import { recordedStopsFirst, stopRuleOf } from "../../lib/apps/stopFirst.ts";
import { engineNamed } from "../../lib/docker/engine.ts";

export interface History {
  /** The newest first, which a failed release may have left; there is at least one. */
  readonly versions: readonly Version[];
  /** All containers of the stack. */
  readonly containers: readonly FoundContainer[];
  /** The apps and jobs that have data. */
  readonly withData: ReadonlySet<string>;
  /** Those of them that take their data over from the previous version, and so may have upgraded it. */
  readonly takingOver: ReadonlySet<string>;
  /** The apps on whose data a failed release has started another image. Without any container, that is not known. */
  readonly unsettled: readonly string[];
  /** The apps whose newest container a failed release has rejected. The state has that one, so any `up` replaces theirs. */
  readonly rejected: readonly string[];
}

export async function readHistory(target: Stack): Promise<History> {
  const { stack } = target;
  const { hasServices, resources } = readRecordedState(target.resources);
  if (hasServices) {
    throw new UserError(
      `Stack ${stack} has swarm: services, where each app is released by itself, so there is no previous version of all. Set ` +
        `the previous image, or restore the folder, and run ${upCommand()}.`,
    );
  }
  const { labels } = ownerOf(target);
  await awaitRunningRelease(labels);
  const containers = await listOnEach(target.engines, (engine) =>
    listOwnContainers(engine, labels),
  );
  const { releaseRecord, apps } = recordedApps(resources);
  const { versions } = await latestRecord(releaseRecord, containers);
  if (versions.length === 0) {
    throw new UserError(
      `Stack ${stack} has no previous version: no release has changed an image of its apps yet.`,
    );
  }
  // A container may have been removed, and after a failed release the state's is not the one that runs.
  const instances = [
    ...containers.filter(({ labels }) => memberLabel in labels),
    ...[...apps.values()].map(({ labels, data }) => ({ labels: Object.fromEntries(labels), data })),
  ];
  const [withData, takingOver] = [new Set<string>(), new Set<string>()];
  for (const { labels, data = [] } of instances) {
    const group = labels[groupLabel]!;
    const app = target.settings.groups.find(({ name }) => name === group)?.app;
    const stopFirst = stopFirstLabel in labels || app?.stopFirst === true;
    if (data.length > 0) withData.add(group);
    if (takesOverData({ stopFirst, sharedVolumes: app?.sharedVolumes ?? {} }, data))
      takingOver.add(group);
  }
  for (const recorded of apps.values()) {
    const {
      name,
      app,
      count = 0,
    } = target.settings.groups.find(({ name }) => name === recorded.labels.get(groupLabel)) ?? {};
    const engine = engineNamed(target.engines, recorded.labels.get(engineLabel));
    if (
      app &&
      recorded.data.length > 0 &&
      (await recordedStopsFirst(stopRuleOf(app, count), engine, recorded))
    )
      takingOver.add(name!);
  }
  const current = versions[0]!;
  const marks = await readMarks(containers);
  const exclusive = containers.filter(({ labels }) => takingOver.has(labels[groupLabel]!));
  const attempted = await attemptedImages(versions, lastWriters(exclusive, marks));
  const newestOf = (group: string) =>
    containers.find(({ id, labels }) => marks.has(id) && labels[groupLabel] === group);
  const unsettled = Object.keys(current).filter(
    (group) => Object.hasOwn(attempted, group) || (takingOver.has(group) && !newestOf(group)),
  );
  const rejected = Object.keys(current).filter((group) => {
    const newest = newestOf(group);
    return newest !== undefined && !marks.get(newest.id);
  });
  const unrecorded = Object.keys(attempted).length > 0 ? [{ ...current, ...attempted }] : [];
  const all = [...unrecorded, ...versions];
  return { versions: all, containers, withData, takingOver, unsettled, rejected };
}

/** The images that a failed release has left on the data of apps. It records only versions that were healthy. */
async function attemptedImages(
  versions: readonly Version[],
  writers: ReadonlyMap<string, FoundContainer>,
): Promise<Version> {
  const instances = [...writers].map(([group, { id, engine }]) => ({
    group,
    container: id,
    engine,
  }));
  const images = changedImages(versions[0]!, await versionOf(instances, versions), [
    ...writers.keys(),
  ]);
  // The instances that the release has not reached may have other settings.
  return Object.fromEntries(
    Object.entries(images).map(([group, image]) => [group, { ...image, spec: undefined }]),
  );
}

/** An image that was built on the Docker engine cannot be pulled again from a registry. */
export async function refuseMissingImages(
  restored: Version,
  { containers }: History,
  { engines }: Stack,
): Promise<void> {
  for (const [group, { name, reference }] of Object.entries(restored)) {
    if (!reference.startsWith("sha256:")) continue;
    const instance = containers.find(({ labels }) => labels[groupLabel] === group);
    if ((await findImage(instance?.engine ?? engines[0], reference)) !== undefined) continue;
    throw new UserError(
      `The previous image of ${group}, ${name}, has been removed from the engine, for example by \`docker image prune\`. Restore ` +
        `the folder from which it was built, and run ${upCommand()}.`,
    );
  }
}

/** A table with a row for each app of each version. */
export function versionRows(versions: readonly Version[]): string[][] {
  const rows = versions.flatMap((version, index) =>
    Object.entries(version).map(([group, image]) => {
      const others = versions.flatMap((other) => other[group] ?? []);
      return [index === 0 ? "now" : String(index), group, displayName(image, others)];
    }),
  );
  return [["VERSION", "APP", "IMAGE"], ...rows];
}

/** One row per restored app, with its current and its restored image. */
export function imageChangeRows(current: Version, restored: Version): string[][] {
  return Object.entries(restored).map(([group, to]) => {
    const images = [current[group]!, to];
    return [group, ...images.map((image) => displayName(image, images))];
  });
}

/** An image's name, or its reference if the tag has moved between the images. */
function displayName({ name, reference }: AppImage, others: readonly AppImage[]): string {
  const hasTagMoved = others.some((other) => other.name === name && other.reference !== reference);
  return hasTagMoved ? reference : name;
}
