/** Decides which volumes go into a backup, and which come out of it. */
import { isAnonymous } from "../../../docker/mounts.ts";
import { byUsage, destroyCommand, upCommand } from "../../../output/advice.ts";
import { UserError } from "../../../system/errors.ts";
import { groupLabel, pathLabel } from "../../../naming/labels.ts";
import { namesFromLabels } from "../../../naming/names.ts";
import {
  type GroupVolume,
  groupVolumes,
  type KnownVolume,
  type MountingContainer,
  type StackGroups,
} from "../groupVolumes.ts";
import type { Manifest } from "./archive.ts";
import { nameOnEngine } from "./volumeNames.ts";

/**
 * The volumes of a group that a backup takes, and those that it leaves out: the unused ones on an engine from which
 * their member has moved. A member's volumes are taken from one engine, so that a restore puts it with all of them.
 *
 * @param all the volumes of all groups.
 * @throws UserError if there are none, or a backup would miss some that are in use.
 */
export function volumesToBackUp(stack: string, group: string, all: readonly GroupVolume[]) {
  const own = all.filter((volume) => volume.group === group);
  if (own.length === 0) {
    throw new UserError(
      `GROUP must have volumes of its own in ${byUsage("stack", "cluster")} ${stack}, but is "${group}".`,
    );
  }
  if (own.some(({ name }) => isAnonymous(name))) {
    throw new UserError(
      `${group} has data in an unnamed volume, which a backup would miss; ${destroyCommand()} and ${upCommand(stack)} move it into a named one.`,
    );
  }
  const enginesOf = (volumes: readonly GroupVolume[]) => [
    ...new Set(volumes.map(({ engine }) => engine.name)),
  ];
  const inUse = enginesOf(own.filter(({ isMounted }) => isMounted));
  const byMember = Map.groupBy(own, ({ index, name }) => index ?? name);
  const isTaken = ({ index, name, engine }: GroupVolume) => {
    const volumes = byMember.get(index ?? name)!;
    const mounted = volumes.filter(({ isMounted }) => isMounted);
    const engines = enginesOf(mounted.length > 0 ? mounted : volumes);
    if (engines.length === 1) return engine.name === engines[0];
    if (mounted.length === 0 && inUse.length > 0)
      return engine.name === inUse.find((used) => engines.includes(used));
    throw new UserError(
      `${name} belongs to data of ${group} that is on the engines ${engines.join(", ")}, and a backup holds one copy; remove the ` +
        `others, or run ${upCommand(stack)} if the stack is stopped.`,
    );
  };
  return { taken: own.filter(isTaken), leftOut: own.filter((volume) => !isTaken(volume)) };
}

/**
 * The part of a backup that is a group's, and the other volumes in it with their groups. A backup whose manifest names no
 * groups goes by names, so that of `db` also has those of `db-2`.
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
  const prefixes = { ...stack, prefix: namesFromLabels(stack.labels).prefix };
  const wouldBe = manifest.volumes.map(({ name, path, group: archivedGroup }) => ({
    name: nameOnEngine(prefixes, group, name),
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
    (volume) =>
      (volume.group ?? group) === group && isOwn(nameOnEngine(prefixes, group, volume.name)),
  );
  return { part: { ...manifest, group, volumes }, others };
}
