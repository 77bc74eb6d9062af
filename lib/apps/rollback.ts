/** Decides which images a rollback restores. The command decides, and passes the result to the Pulumi program. */
import { isDeepStrictEqual } from "node:util";
import type { FoundContainer } from "../docker/found.ts";
import { isHostFolder, isSameFolder, type Mount } from "../docker/mounts.ts";
import { appLabel, groupLabel, jobRole, memberLabel, roleLabel } from "../naming/labels.ts";
import type { App } from "../settings/apps/app.ts";
import type { AppGroup } from "../settings/apps/groups.ts";
import type { ReleaseMarks } from "./release/marks.ts";
import type { Version } from "./versions.ts";

/** Has the images for an `up` that is a rollback, as JSON. */
export const rollbackVariable = "SERF_ROLLBACK";

/** Undefined if this `up` is not a rollback. */
export function requestedRollback(): Version | undefined {
  const json = process.env[rollbackVariable];
  return json ? (JSON.parse(json) as Version) : undefined;
}

/** The images that these groups had in an earlier version, where they differ from the current ones. */
export function changedImages(
  current: Version,
  earlier: Version,
  groups: readonly string[],
): Version {
  const changed = Object.entries(earlier).filter(
    ([group, { reference }]) =>
      groups.includes(group) && (current[group]?.reference ?? reference) !== reference,
  );
  return Object.fromEntries(changed);
}

/**
 * The changed images of the newest earlier version in which one of the groups had another image. Empty if there is no
 * such version. A new app keeps its image.
 */
export function previousImages(
  [current = {}, ...earlier]: readonly Version[],
  groups: readonly string[],
): Version {
  const changes = earlier.map((version) => changedImages(current, version, groups));
  return changes.find((images) => Object.keys(images).length > 0) ?? {};
}

/**
 * Whether a new version gets an app's data only after the old one has stopped. Otherwise the two use it side by side in every
 * release, so each has to read what the other writes.
 */
export function takesOverData(
  { stopFirst, sharedVolumes }: Pick<App, "stopFirst" | "sharedVolumes">,
  data: readonly Mount[],
): boolean {
  const isShared = (mount: Mount) =>
    isHostFolder(mount) ||
    Object.values(sharedVolumes).some((path) => isSameFolder(path, mount.path));
  return data.some((mount) => stopFirst || !isShared(mount));
}

/**
 * For each app with data, the newest container that may have written it: a released one, or one of an instance that a
 * failed release has left without any.
 *
 * @param containers the newest first, as Docker lists them.
 */
export function lastWriters(
  containers: readonly FoundContainer[],
  marks: ReleaseMarks,
): Map<string, FoundContainer> {
  const instances = containers.filter(({ id }) => marks.has(id));
  const byMember = Map.groupBy(instances, ({ labels }) => labels[memberLabel]);
  const mayHaveWritten = ({ id, labels }: FoundContainer) => {
    const ofMember = byMember.get(labels[memberLabel])!;
    if (ofMember.some((other) => marks.get(other.id))) return marks.get(id);
    return ofMember.some(({ state }) => state !== "created");
  };
  const writers = instances.filter((found) => found.data?.length && mayHaveWritten(found));
  return new Map(writers.toReversed().map((writer) => [writer.labels[groupLabel]!, writer]));
}

/** The images for the jobs that have the same `image` or `build` as an app that is rolled back. */
export function imagesOfJobs(groups: readonly AppGroup[], restored: Version): Version {
  const sourceOf = (app: App | undefined) => [app?.image, app?.build];
  const entries = Object.entries(restored).flatMap(([group, image]) => {
    const source = sourceOf(groups.find(({ name }) => name === group)?.app);
    return groups
      .filter(({ app }) => app?.schedule !== undefined && isDeepStrictEqual(sourceOf(app), source))
      .map(({ name }) => [name, image] as const);
  });
  return Object.fromEntries(entries);
}

/** The images that jobs share with running apps, as after an earlier rollback. The jobs keep them, as the apps do. */
export function currentImagesOfJobs(
  current: Version,
  containers: readonly Pick<FoundContainer, "labels">[],
): Version {
  const jobs = containers.filter(({ labels }) => labels[roleLabel] === jobRole);
  const entries = [...Map.groupBy(jobs, ({ labels }) => labels[groupLabel]!)].flatMap(
    // Docker lists the newest container first.
    ([group, [newest]]) => {
      const image = Object.values(current).find(({ name }) => name === newest!.labels[appLabel]);
      return image === undefined ? [] : [[group, image] as const];
    },
  );
  return Object.fromEntries(entries);
}
