/** The volumes that hold the data of a stack's groups, for the commands. */
import { type GroupVolume, readGroupVolumes } from "../../lib/cluster/data/groupVolumes.ts";
import { isAnonymous } from "../../lib/docker/mounts.ts";
import { stackLabel } from "../../lib/naming/labels.ts";
import { ownerOf } from "./owner.ts";
import type { Stack } from "./state.ts";

/** @param namedGroup a group that the user has named, which counts even if the settings no longer have it. */
export function stackData(target: Stack, namedGroup?: string): Promise<GroupVolume[]> {
  const { groups } = target.settings;
  const named = namedGroup === undefined ? [] : [{ name: namedGroup }];
  return readGroupVolumes(
    {
      labels: ownerOf(target).labels,
      groups: [...groups, ...named],
      resourcePrefix: target.resourcePrefix,
    },
    target.engines,
  );
}

/**
 * The volumes with data that the user has created, and which no search by labels finds. The stack never removes them.
 * They are returned with the stack's labels, for messages that name the stack.
 */
export async function unlabelledData(target: Stack): Promise<GroupVolume[]> {
  const { labels: stackLabels } = ownerOf(target);
  return (await stackData(target))
    .filter(({ name, labels }) => labels[stackLabel] === undefined && !isAnonymous(name))
    .map((volume) => ({ ...volume, labels: stackLabels }));
}
