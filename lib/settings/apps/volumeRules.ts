/** Rules for volumes that several groups use. */
import { isDeepStrictEqual } from "node:util";
import type { App } from "./app.ts";
import type { AppGroup } from "./groups.ts";
import { sharedVolumesOf } from "./mounts.ts";

/** Errors for entries `GROUP/NAME` of `sharedVolumes` that name no usable volume. */
export function sharedVolumeErrors(groups: readonly AppGroup[]): string[] {
  return groups.flatMap(({ name: group, app, count }) => {
    if (app === undefined) return [];
    return sharedVolumesOf(app).flatMap(({ key, owner, name }) => {
      if (owner === undefined) return [];
      const setting = `groups.${group}.app.sharedVolumes has ${key}`;
      if (owner === group) return `${setting}, but that is this group; write ${name}`;
      const other = groups.find((candidate) => candidate.name === owner);
      if (other?.app === undefined || !Object.hasOwn(other.app.sharedVolumes, name)) {
        return `${setting}, but groups.${owner}.app.sharedVolumes has no ${name}; add it there, or move it there from volumes`;
      }
      if (other.count === 0 && count > 0) {
        return `${setting}, but groups.${owner}.count is 0; remove one of them`;
      }
      const isOwnedByJob = other.app.schedule !== undefined && app.schedule === undefined;
      return isOwnedByJob
        ? `${setting}, but ${owner} is a job, which is created after the apps; write ${name} here, and ${group}/${name} there`
        : [];
    });
  });
}

/** Notes about two groups that have separate volumes of one name, if they probably mean the same volume. */
export function sameNameNotes(groups: readonly AppGroup[]): string[] {
  const apps = groups.flatMap(({ name, app }) => (app ? [{ group: name, app }] : []));
  return apps.flatMap((second, index) =>
    apps
      .slice(0, index)
      .flatMap((first) =>
        sameNames(first.app, second.app).map(
          (name) =>
            `The groups ${first.group} and ${second.group} both have a volume ${name}, and these are separate volumes. To share ` +
            `one, put ${name} into groups.${first.group}.app.sharedVolumes and ${first.group}/${name} into ` +
            `groups.${second.group}.app.sharedVolumes. Otherwise you can ignore this note.`,
        ),
      ),
  );
}

/** Two databases with a volume `data` each are intended; a web app and its worker with `uploads` each rarely are. */
function sameNames(first: App, second: App): string[] {
  const runsSameCodeDifferently =
    isDeepStrictEqual([first.image, first.build], [second.image, second.build]) &&
    !isDeepStrictEqual(first.command, second.command);
  const namesOf = (app: App) => Object.keys({ ...app.volumes, ...app.sharedVolumes });
  const isShared = (name: string) =>
    [first, second].some(({ sharedVolumes }) => Object.hasOwn(sharedVolumes, name));
  return namesOf(first)
    .filter((name) => !name.includes("/") && namesOf(second).includes(name))
    .filter((name) => runsSameCodeDifferently || isShared(name));
}
