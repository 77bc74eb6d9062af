/** Plans the volumes that the settings of apps and workloads name. */
import type { Inventory } from "../../docker/found.ts";
import {
  backendLabel,
  creatorLabel,
  generationLabel,
  groupLabel,
  type Labels,
  originLabels,
  type OwnershipRecord,
  pathLabel,
  workloadLabel,
} from "../../naming/labels.ts";
import { sharedVolumeIds } from "../../naming/volumes.ts";
import { type DeclaredMount, ownMounts } from "../containers/volumes.ts";
import type { Generations } from "../observe/generations.ts";
import type { PlacedMember } from "../plan/members.ts";
import { nameConflicts } from "../preflight/takenNames.ts";
import type { StackGroups } from "./groupVolumes.ts";
import type { StackData } from "./stackData.ts";
import { storedVolumes } from "./usedVolumes.ts";

interface VolumeContext {
  readonly labels: Labels;
  readonly ownership: OwnershipRecord;
  readonly generations: Generations;
  readonly data: StackData;
}

export interface PlannedVolume extends DeclaredMount {
  readonly labels: Readonly<Record<string, string>>;
  /** Whether the volume existed before the stack, and is used with the labels that it has. */
  readonly isAdopted: boolean;
}

/** Labels that describe a volume at the time of its creation. */
const fixedLabels: readonly string[] = [backendLabel, creatorLabel, pathLabel];

export function planVolume(
  { labels, ownership, generations, data }: VolumeContext,
  mount: DeclaredMount,
): PlannedVolume {
  const { name, path } = mount;
  const generation = generations.ofVolume(name);
  const recorded = data.recorded(name);
  // The engine never changes the labels of an existing volume.
  const origin = recorded
    ? Object.fromEntries(
        Object.entries(recorded.labels).filter(([key]) => fixedLabels.includes(key)),
      )
    : { ...originLabels(ownership), [pathLabel]: path };
  return {
    ...mount,
    labels: {
      ...labels,
      ...(generation !== undefined && { [generationLabel]: generation }),
      ...origin,
    },
    isAdopted: generation === undefined,
  };
}

/**
 * Finds volumes whose names are not unique, since stacks, groups and keys may have dashes: the group `a-db` of `dev` and
 * the group `db` of `dev-a` would use the same data.
 *
 * @param joiners volumes are named after their resources, which in another program have the cluster's name as a prefix.
 */
export function volumeConflicts(
  groups: StackGroups["groups"],
  joiners: readonly Pick<PlacedMember, "id" | "group">[],
  prefix: string,
  inventory: Inventory,
): string[] {
  const { containers, foreign } = inventory;
  const wanted = joiners.flatMap(({ id, group }) => {
    const { app, workload } = groups.find(({ name }) => name === group) ?? {};
    const mounts = ownMounts(prefix, id, app ?? workload ?? { volumes: {} });
    return mounts.map(({ name }) => ({ name, group }));
  });
  // Pulumi deletes a removed member only at the end of the `up`.
  const mounted = containers
    .filter(({ labels }) => workloadLabel in labels)
    .flatMap(({ labels, volumes = {} }) =>
      Object.values(volumes).map((name) => ({ name, group: labels[groupLabel]! })),
    );
  const users = Map.groupBy([...wanted, ...mounted], ({ name }) => name);
  const names = [...new Set(wanted.map(({ name }) => name))];
  const stored = storedVolumes(inventory).map(({ name }) => name);
  const shared = groups.flatMap(({ name: group, app }) => {
    const first = joiners.find((joiner) => joiner.group === group);
    if (first === undefined) return [];
    return Object.keys(app?.sharedVolumes ?? {}).flatMap((key) => {
      const candidates = sharedVolumeIds(first, key).map((id) => `${prefix}-${id}`);
      return stored.includes(candidates[0]!) ? [] : candidates;
    });
  });
  const needed = [...new Set([...names, ...shared])];
  const advice = "it has the data of another stack, so give the group another name";
  return [
    ...nameConflicts("the engine", "volume", needed, foreign.stackVolumes, () => advice),
    ...names.flatMap((name) => {
      const sharing = [...new Set(users.get(name)!.map(({ group }) => group))];
      return sharing.length > 1
        ? `the groups ${sharing.join(" and ")} would write to the same volume, ${name}; rename the entry of volumes in groups.${sharing[0]!}`
        : [];
    }),
  ];
}
