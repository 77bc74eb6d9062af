/** Decides which images a rollback restores. The command decides, and passes the result to the Pulumi program. */
import { isDeepStrictEqual } from "node:util";
import type { FoundContainer } from "../docker/found.ts";
import { isTemporary } from "../docker/mounts.ts";
import { appLabel, appRole, groupLabel, jobRole, roleLabel } from "../naming/labels.ts";
import type { App } from "../settings/apps/app.ts";
import type { AppGroup } from "../settings/apps/groups.ts";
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

/** The groups whose instances have volumes of their own. A newer version may have upgraded that data. */
export function groupsWithData(
  groups: readonly AppGroup[],
  containers: readonly Pick<FoundContainer, "labels" | "volumes">[],
): string[] {
  const withData = containers.filter(({ labels, volumes = {} }) => {
    const app = groups.find(({ name }) => name === labels[groupLabel])?.app;
    const shared = Object.values(app?.sharedVolumes ?? {});
    const isOwn = (path: string) => !shared.includes(path) && !isTemporary(path);
    return labels[roleLabel] === appRole && Object.keys(volumes).some(isOwn);
  });
  return [...new Set(withData.map(({ labels }) => labels[groupLabel]!))];
}

/** The images for the jobs that have the same `image` or `build` as an app that is rolled back. */
export function imagesOfJobs(groups: readonly AppGroup[], restored: Version): Version {
  const sourceOf = (app: App | undefined) => [app?.image, app?.build];
  const jobs = groups.filter(({ app }) => app?.schedule !== undefined);
  const entries = jobs.flatMap((job) => {
    const twin = groups.find(
      ({ name, app }) =>
        Object.hasOwn(restored, name) && isDeepStrictEqual(sourceOf(app), sourceOf(job.app)),
    );
    return twin === undefined ? [] : [[job.name, restored[twin.name]!] as const];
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
