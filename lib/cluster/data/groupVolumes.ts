/**
 * Decides which volumes hold a group's data: those that its containers mount, or would mount by its settings.
 *
 * Neither labels nor names can decide that alone. A volume that the user has filled has no labels, and the name
 * `PREFIX-GROUP-INDEX-KEY` is ambiguous, since groups and keys may have numbers between dashes. They only decide for a
 * volume that nothing uses, such as that of a removed group.
 */
import { type Engines, listOnEach } from "../../docker/engine.ts";
import type { FoundContainer, FoundVolume } from "../../docker/found.ts";
import type { NamedEngine } from "../../docker/host.ts";
import { listContainers, listVolumes } from "../../docker/inventory.ts";
import { isAnonymous, type Mount, isScratch } from "../../docker/mounts.ts";
import { storedEngine } from "../../docker/storedEngines.ts";
import { isMap } from "../../system/json.ts";
import {
  appRole,
  groupLabel,
  hasLabels,
  jobRole,
  type Labels,
  labelsIn,
  ofAnyState,
  pathLabel,
  roleLabel,
  stackLabel,
  workloadLabel,
} from "../../naming/labels.ts";
import type { Outputs } from "../../naming/resourceTypes.ts";
import { joinerName, namesFromLabels } from "../../naming/names.ts";
import { configFolder, workloadAgentFolder } from "../../serf/config.ts";
import type { Program } from "../../settings/program/program.ts";

export interface StackGroups {
  /** The stack's labels. The state does not count: data outlives it. */
  readonly labels: Labels;
  /** The configured groups. */
  readonly groups: readonly {
    readonly name: string;
    readonly app?: Pick<Program, "volumes"> & { readonly sharedVolumes: Program["volumes"] };
    readonly workload?: Pick<Program, "volumes">;
  }[];
  /** In another program, the cluster's part of the names of its instances' volumes. Default: none. */
  readonly resourcePrefix?: string | undefined;
}

/** The state and a backup do not say on which engine an object is. */
type MaybeOnEngine = Partial<Pick<FoundVolume, "engine">>;

export type MountingContainer = Pick<FoundContainer, "labels" | "volumes"> & MaybeOnEngine;

export type KnownVolume = Pick<FoundVolume, "name" | "labels"> & MaybeOnEngine;

export type GroupVolume<Volume extends KnownVolume = FoundVolume> = Volume & VolumeUse;

interface VolumeUse {
  readonly group: string;
  /** The index of its instance, 0 if it is shared; undefined if it is not named after the group. */
  readonly index: number | undefined;
  /** The folder at which the group mounts it, or would or once did; undefined if unknown. */
  readonly path: string | undefined;
  /** Whether a container of the group has it, running or not. */
  readonly isMounted: boolean;
}

/**
 * The volumes with the data of a stack's groups. A shared volume belongs to the group that declares it, and not to
 * those that mount it as `GROUP/NAME`.
 *
 * @param containers the stack's containers.
 * @param volumes all volumes of the stack's engines, whatever their labels.
 */
export function groupVolumes<Volume extends KnownVolume>(
  stack: StackGroups,
  containers: readonly MountingContainer[],
  volumes: readonly Volume[],
): GroupVolume<Volume>[] {
  const instances = containers.filter(isInstance);
  const used = instances.flatMap((container) =>
    dataMountsOf(container).map((mount): DataMount => ({
      ...mount,
      group: container.labels[groupLabel]!,
      engine: container.engine?.name,
    })),
  );
  const mounts = Map.groupBy(used, ({ name }) => name);
  const deployed = new Set(instances.map(({ labels }) => labels[groupLabel]!));
  return volumes.flatMap((volume) => {
    const readings = readingsOf(stack, volume.name);
    const mountsHere = (mounts.get(volume.name) ?? []).filter(
      ({ engine }) => volume.engine === undefined || engine === volume.engine.name,
    );
    const owners = ownersOf(stack, deployed, { volume, readings, mounts: mountsHere });
    return [...new Set(owners)].map((group) => {
      const reading = readings.find((candidate) => candidate.group === group);
      const mount = mountsHere.find((candidate) => candidate.group === group);
      return {
        ...volume,
        group,
        index: reading?.index,
        path: mount?.path ?? reading?.declaredPath ?? volume.labels[pathLabel],
        isMounted: mount !== undefined,
      };
    });
  });
}

/** Whether a container is that of an app, a job or a workload. */
export function isInstance({ labels }: Pick<MountingContainer, "labels">): boolean {
  return [appRole, jobRole].includes(labels[roleLabel] ?? "") || workloadLabel in labels;
}

/** {@link groupVolumes} for what the engines have now, sorted by name. */
export async function readGroupVolumes(
  stack: StackGroups,
  engines: Engines,
): Promise<GroupVolume[]> {
  const volumes = await listOnEach(engines, async (engine) =>
    groupVolumes(
      stack,
      await listContainers(engine, ofAnyState(stack.labels)),
      await listVolumes(engine),
    ),
  );
  return volumes.toSorted((a, b) => a.name.localeCompare(b.name));
}

/**
 * The Docker engines that hold joiners' data, by joiner name, so that a recreated joiner finds its data: after `npm stop`
 * the state no longer records where it ran. Of several copies, the one that was used last counts, or else the newest.
 *
 * @param volumes all volumes of the stack's engines.
 */
export function enginesWithData(
  stack: StackGroups,
  volumes: readonly FoundVolume[],
  lastUses: readonly { readonly name: string; readonly engineName?: string | undefined }[] = [],
): Map<string, NamedEngine> {
  const { prefix } = namesFromLabels(stack.labels);
  const isCurrent = ({ name, engine }: FoundVolume) =>
    (lastUses.find((use) => use.name === name)?.engineName ?? engine.name) === engine.name;
  const oldestFirst = volumes.filter(isCurrent).sort((a, b) => (a.created ?? 0) - (b.created ?? 0));
  return new Map(
    groupVolumes(stack, [], oldestFirst).flatMap(({ group, index, engine }) => {
      const stored = storedEngine(engine);
      return index && stored ? [[joinerName(prefix, group, index), stored] as const] : [];
    }),
  );
}

/** The mounts of a container of an app, a job or a workload, without the agent's and those that need not last. */
export function dataMountsOf({ labels, volumes = {} }: MountingContainer): Mount[] {
  const isWorkload = workloadLabel in labels;
  // Of anonymous volumes, only an app's are passed on as they are.
  const isLeftOut = (mount: Mount) =>
    isScratch(mount, labels) ||
    (isAnonymous(mount.name) && (labels[roleLabel] === jobRole || isWorkload));
  return Object.entries(volumes)
    .map(([path, name]) => ({ path, name }))
    .filter(
      (mount) =>
        !isLeftOut(mount) &&
        !(isWorkload && [configFolder, workloadAgentFolder].includes(mount.path)),
    );
}

interface DataMount extends Mount {
  readonly group: string;
  readonly engine: string | undefined;
}

/** One way to split a volume's name into `PREFIX-GROUP-INDEX-KEY`. */
interface Reading {
  readonly group: string;
  readonly index: number;
  readonly key: string;
  /** The folder that the group's settings have for the key; undefined if they lack it. */
  readonly declaredPath: string | undefined;
}

/** All readings of a name, the shortest group first. */
function readingsOf({ labels, groups, resourcePrefix = "" }: StackGroups, name: string): Reading[] {
  const { prefix } = namesFromLabels(labels);
  const prefixes = [...new Set([`${prefix}-${resourcePrefix}`, `${prefix}-`])];
  const rests = prefixes.flatMap((start) =>
    name.startsWith(start) ? name.slice(start.length) : [],
  );
  return rests.flatMap((rest) =>
    [...rest.matchAll(/(?<=.)-(\d+)(?=-(.+))/g)].map((match) => {
      const [group, index, key] = [rest.slice(0, match.index), Number(match[1]), match[2]!];
      const { app, workload } = groups.find((candidate) => candidate.name === group) ?? {};
      // A volume that has become shared keeps the name of the first instance.
      const entries = {
        ...(index <= 1 && app?.sharedVolumes),
        ...(index >= 1 && (app ?? workload)?.volumes),
      };
      const declaredPath = Object.hasOwn(entries, key) ? entries[key] : undefined;
      return { group, index, key, declaredPath };
    }),
  );
}

interface Evidence {
  readonly volume: KnownVolume;
  readonly readings: readonly Reading[];
  readonly mounts: readonly DataMount[];
}

/**
 * The groups whose data a volume holds, by the strongest evidence there is.
 *
 * @param deployed the groups that have containers.
 */
function ownersOf(
  stack: StackGroups,
  deployed: ReadonlySet<string>,
  { volume: { labels }, readings, mounts }: Evidence,
): string[] {
  const isOfStack = hasLabels(labels, ofAnyState(stack.labels));
  if (!isOfStack && labels[stackLabel] !== undefined && mounts.length === 0) return [];
  const appOf = (group: string) => stack.groups.find(({ name }) => name === group)?.app;
  const isBorrowedBy = (borrower: string) =>
    readings.some(({ group, key }) => appOf(borrower)?.sharedVolumes[`${group}/${key}`]);
  const mounters = mounts.map(({ group }) => group).filter((group) => !isBorrowedBy(group));
  const users = readings.filter(
    ({ group, declaredPath }) => declaredPath !== undefined || mounters.includes(group),
  );
  if (users.length > 0) return users.map(({ group }) => group);
  if (isOfStack && labels[groupLabel] !== undefined) return [labels[groupLabel]];
  // A key in the settings begins with a letter, and so do nearly all folders of images.
  const likely = readings.filter(({ key }) => !/^\d/.test(key));
  const isKnown = ({ group }: Reading) =>
    deployed.has(group) || stack.groups.some(({ name }) => name === group);
  const namedGroup =
    likely.findLast(isKnown) ?? (likely.length > 0 ? undefined : readings.find(isKnown));
  if (mounts.length > 0) return namedGroup ? [namedGroup.group] : mounts.map(({ group }) => group);
  if (isOfStack) return [(namedGroup ?? likely[0] ?? readings[0])?.group ?? []].flat();
  // Without containers it is unknown which folders the image declares, so the group may well mount this volume.
  return namedGroup && !deployed.has(namedGroup.group) ? [namedGroup.group] : [];
}

/** As {@link dataMountsOf}, for the inputs or outputs of a container's resource. */
export function dataMountsIn({ volumes, labels }: Outputs): Mount[] {
  // An app's volumes depend on its image, so a preview does not know them before that is built or pulled.
  if (!Array.isArray(volumes)) return [];
  const named = volumes
    .filter(isMap)
    .filter(({ volumeName }) => volumeName !== undefined)
    .map(({ containerPath, volumeName }) => [String(containerPath), String(volumeName)] as const);
  return dataMountsOf({
    labels: Object.fromEntries(labelsIn(labels)),
    volumes: Object.fromEntries(named),
  });
}
