/** Decides which volumes go into a backup, and which come out of it. */
import { isAnonymous } from "../../../docker/mounts.ts";
import { destroyCommand, upCommand } from "../../../host/advice.ts";
import { UserError } from "../../../host/errors.ts";
import { groupLabel, pathLabel, projectLabel, stackLabel } from "../../../naming/labels.ts";
import { namesOf } from "../../../naming/names.ts";
import {
  type GroupVolume,
  groupVolumes,
  type KnownVolume,
  type MountingContainer,
  type StackGroups,
} from "../groupVolumes.ts";
import type { Manifest } from "./archive.ts";

/**
 * The volumes of a group that a backup takes, which are all on one engine, and those that it leaves out: the unused
 * ones on an engine from which the group has moved.
 *
 * @param all the volumes of all groups.
 * @throws UserError if there are none, or a backup would miss some that are in use.
 */
export function volumesToBackUp(stack: string, group: string, all: readonly GroupVolume[]) {
  const own = all.filter((volume) => volume.group === group);
  if (own.length === 0) {
    throw new UserError(`GROUP must have volumes of its own in stack ${stack}, but is "${group}".`);
  }
  if (own.some(({ name }) => isAnonymous(name))) {
    throw new UserError(
      `${group} has data in an unnamed volume, which a backup would miss; ${destroyCommand()} and ${upCommand(stack)} move it into a named one.`,
    );
  }
  const mounted = own.filter(({ isMounted }) => isMounted);
  const engines = [
    ...new Set((mounted.length > 0 ? mounted : own).map(({ engine }) => engine.name)),
  ];
  if (engines.length > 1) {
    throw new UserError(
      `${group} has volumes on the engines ${engines.join(", ")}, and a backup is taken on one; use a job that dumps the data instead.`,
    );
  }
  const isTaken = ({ engine }: GroupVolume) => engine.name === engines[0];
  return { taken: own.filter(isTaken), leftOut: own.filter((volume) => !isTaken(volume)) };
}

/**
 * The part of a backup that is a group's, and the other volumes in it with their groups. Earlier versions chose volumes
 * by their names, so that a backup of `db` also has those of `db-2`.
 *
 * @param containers those of the stack.
 * @throws UserError if a volume of the group has the name that another group of the stack uses.
 */
export function volumesToRestore(
  stack: StackGroups,
  containers: readonly MountingContainer[],
  manifest: Manifest,
  group: string,
): { readonly part: Manifest; readonly others: readonly GroupVolume<KnownVolume>[] } {
  const { prefix } = namesOf(stack.labels[projectLabel], stack.labels[stackLabel]);
  const wouldBe = manifest.volumes.map(({ name, path, group: archivedGroup }) => ({
    name: `${prefix}-${name}`,
    labels: {
      ...stack.labels,
      ...(path !== undefined && { [pathLabel]: path }),
      ...(archivedGroup !== undefined && { [groupLabel]: archivedGroup }),
    },
  }));
  const owned = groupVolumes(stack, containers, wouldBe);
  const isOwn = (name: string) =>
    owned.some((volume) => volume.name === name && volume.group === group);
  const others = owned.filter(({ name }) => !isOwn(name));
  const taken = others.find(({ labels }) => labels[groupLabel] === group);
  if (taken !== undefined) {
    throw new UserError(
      `The volume ${taken.name} of the backup is that of the group ${taken.group} here, so nothing was restored; rename that group.`,
    );
  }
  // A backup that names the group of its volumes is never that of another group.
  const volumes = manifest.volumes.filter(
    (volume) => (volume.group ?? group) === group && isOwn(`${prefix}-${volume.name}`),
  );
  return { part: { ...manifest, group, volumes }, others };
}
