/** What the state and the engines know about the volumes of apps and workloads, and about who has mounted them. */
import type { FoundContainer, Inventory } from "../../docker/found.ts";
import { isHostFolder, type Mount } from "../../docker/mounts.ts";
import {
  engineLabel,
  groupLabel,
  imageFolderLabel,
  labelsIn,
  memberLabel,
  pathLabel,
  stackLabel,
  stateLabel,
  workloadLabel,
} from "../../naming/labels.ts";
import { containerType, type Outputs, volumeType } from "../../naming/resourceTypes.ts";
import { anonymousVolumesOf } from "../../migrations/anonymousVolumes.ts";
import { recordedData, recordedVolumes } from "../containers/volumes.ts";
import { commandInputs } from "../state/commands.ts";
import { select, type StateResource } from "../state/resources.ts";
import {
  dataMountsOf,
  type GroupVolume,
  groupVolumes,
  type KnownVolume,
  type MountingContainer,
  type StackGroups,
} from "./groupVolumes.ts";
import type { LastUse } from "./lastUse.ts";
import {
  lostVolumes,
  storedVolumes,
  neededVolumes,
  type UsedVolume,
  type VolumeRecord,
  volumeRecordIn,
} from "./usedVolumes.ts";
import { namesFromLabels } from "../../naming/names.ts";
import { type Program } from "../../settings/program/program.ts";
import { deletionEntriesOf } from "./detachedVolumes.ts";

interface RecordedVolume {
  /** The name of its resource. */
  readonly resource: string;
  /** Its name on the engine. */
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly group: string | undefined;
}

/** The container that last had the data of a member, or of the app instance beside it. */
export interface LastContainer {
  /** Undefined if the stack has only one. */
  readonly engine: string | undefined;
  readonly mounts: readonly Mount[];
}

interface CountedGroup {
  readonly name: string;
  readonly count: number;
  readonly app?: Pick<Program, "detachedVolumes"> | undefined;
  readonly workload?:
    (Pick<Program, "detachedVolumes"> & { readonly leaveCommand?: readonly string[] }) | undefined;
}

type DataContainer = MountingContainer & Pick<FoundContainer, "name" | "data">;

export class StackData {
  /** The volumes with the groups' data, also the deleted ones. Without an engine, those that the state's containers mount. */
  readonly groupVolumes: readonly GroupVolume<KnownVolume>[];
  /** The {@link storedVolumes}; empty if the engines were not inspected. */
  readonly stored: readonly KnownVolume[];
  /** The names of the volumes that stacks with other names have created. */
  readonly foreign: readonly string[];
  /** The names of the {@link lostVolumes}. */
  readonly deleted: readonly string[];
  /** The entries of `detachedVolumes` for deleted volumes that an `up` has had already. */
  readonly spentEntries: readonly string[];
  readonly #volumes: ReadonlyMap<string, RecordedVolume>;
  /** The uses of each volume, the latest first. One that the stack has created has at least the recency 0. */
  readonly #uses: ReadonlyMap<string, readonly Omit<LastUse, "group">[]>;
  readonly #containers: readonly DataContainer[];
  readonly #inventory: Inventory | undefined;
  readonly #record: VolumeRecord | undefined;
  readonly #unused: readonly string[];
  readonly #needed: readonly UsedVolume[];
  /** Of the names of the stack's volumes. */
  readonly #prefix: string;

  /** @param inventory undefined if the engines were not inspected. */
  constructor(
    stack: StackGroups,
    resources: readonly StateResource[],
    inventory: Inventory | undefined,
    lastUses: readonly LastUse[],
  ) {
    const labelsOf = ({ labels }: Outputs) => Object.fromEntries(labelsIn(labels));
    this.#inventory = inventory;
    this.#record = volumeRecordIn(resources);
    this.#needed = neededVolumes(resources);
    this.#prefix = `${namesFromLabels(stack.labels).prefix}-`;
    this.#volumes = new Map(
      select(resources, { type: volumeType, role: "dataVolume" }).map((volume) => {
        const name = String(volume.outputs["name"]);
        const { group } = volume.identity!;
        return [name, { resource: volume.name, name, labels: labelsOf(volume.outputs), group }];
      }),
    );
    this.#containers = resources
      .filter(({ type }) => type === containerType)
      .map(({ outputs }) => ({
        name: String(outputs["name"]),
        labels: labelsOf(outputs),
        volumes: Object.fromEntries(recordedVolumes(outputs)),
        data: recordedData(outputs),
      }));
    this.stored = inventory ? storedVolumes(inventory) : [];
    this.foreign = inventory?.foreign.stackVolumes ?? [];
    const deleted = inventory ? lostVolumes(resources, inventory) : [];
    this.deleted = deleted.map(({ name }) => name);
    this.spentEntries = [...commandInputs(resources, "preparation"), this.#record ?? {}].flatMap(
      ({ spentEntries = [] }) => spentEntries,
    );
    const created = this.stored.filter(({ labels }) => stateLabel in labels);
    const wereUsed = [...lastUses, ...(this.#record?.surplus ?? [])].map(({ name }) => name);
    this.#unused = created
      .filter(
        ({ name, labels }) =>
          labels[stateLabel] === stack.labels[stateLabel] && !wereUsed.includes(name),
      )
      .map(({ name }) => name);
    const uses = [
      ...this.#needed.map((use) => ({ ...use, recency: Infinity })),
      ...lastUses,
      ...created.map(({ name }) => ({ name, recency: 0 })),
    ];
    this.#uses = Map.groupBy(uses, ({ name }) => name);
    // A volume that the user has created is the group's once that has used it, whatever becomes of the group.
    const labelsByUse = (volume: string) => {
      const group = lastUses.find(({ name }) => name === volume)?.group;
      return group === undefined ? {} : { ...stack.labels, [groupLabel]: group };
    };
    const known = [
      ...this.stored
        .filter(({ name, labels }) => stackLabel in labels || !this.deleted.includes(name))
        .map(({ name, labels }) => ({
          name,
          labels: stackLabel in labels ? labels : labelsByUse(name),
        })),
      ...deleted.map(({ name, path, isOfImage }) => ({
        name,
        labels: {
          ...stack.labels,
          ...(path && { [isOfImage ? imageFolderLabel : pathLabel]: path }),
        },
      })),
    ];
    const mounted = new Set(this.#containers.flatMap(dataMountsOf).map(({ name }) => name));
    this.groupVolumes = groupVolumes(
      stack,
      [...(inventory?.containers ?? []), ...this.#containers],
      // The engine does not matter here, and is not known for all.
      inventory ? known : [...mounted].map((name) => ({ name, labels: {} })),
    );
  }

  /** The state has the volumes that the settings declare, or once did. */
  recorded(name: string): RecordedVolume | undefined {
    return this.#volumes.get(name);
  }

  exists(name: string): boolean {
    const onEngines = [...this.stored.map((volume) => volume.name), ...this.foreign];
    return this.#volumes.has(name) || onEngines.includes(name) || this.deleted.includes(name);
  }

  /** Whether a member would start on volumes that are new, or that this state has created and never used. */
  startsEmpty(member: string): boolean {
    // An upgrade copies that data into its new volumes.
    if (this.unnamedIn(member).length > 0) return false;
    const own = this.stored.filter(({ name }) => name.startsWith(`${member}-`));
    const hasRun = this.#containers.some(({ name }) => name === member);
    return own.every(({ name }) => !hasRun && this.#unused.includes(name));
  }

  /** The names of the volumes that were used later than this one. None for a copy or a backup that was never used. */
  usedAfter(name: string): string[] {
    const own = this.#uses.get(name)?.[0]?.recency ?? Infinity;
    return [...this.#uses].flatMap(([other, [use]]) => (use!.recency > own ? other : []));
  }

  /** The folder at which a volume was last mounted; undefined if unknown. */
  lastPath(name: string): string | undefined {
    return this.#uses.get(name)?.find(({ path }) => path)?.path;
  }

  /** The engines that have a volume. Of several copies, only the one that was used last counts. */
  enginesWith(volume: string): (string | undefined)[] {
    const last = this.#uses.get(volume)?.[0]?.engineName;
    if (last !== undefined) return [last];
    return this.stored.filter(({ name }) => name === volume).map(({ engine }) => engine?.name);
  }

  /**
   * The recorded volumes that nothing uses any more. They stay in the state as long as they exist on the engine, so that a
   * member or an instance that comes back gets them again. Only the user removes them.
   *
   * @param inUse the names of the others.
   */
  kept(inUse: ReadonlySet<string>): (RecordedVolume & Pick<LastContainer, "engine">)[] {
    return [...this.#volumes.values()].flatMap((volume) => {
      const found = this.#inventory?.volumes.find(({ name }) => name === volume.name);
      const isKept = !inUse.has(volume.name) && (this.#inventory === undefined || found);
      return isKept ? [{ ...volume, engine: found?.engine.name }] : [];
    });
  }

  /** For the next `up`. A `leaveCommand` has handed a member's data over, so that member may return without it. */
  nextRecord(groups: readonly CountedGroup[]): VolumeRecord | undefined {
    if (this.#inventory === undefined) return this.#record;
    const surplus: UsedVolume[] = [];
    const spentEntries: string[] = [];
    for (const volume of this.#needed) {
      const { group, index = 0 } = this.groupVolumes.find(({ name }) => name === volume.name) ?? {};
      const { count = Infinity, app, workload } = groups.find(({ name }) => name === group) ?? {};
      if (Math.max(index, 1) <= count || workload?.leaveCommand?.length) continue;
      surplus.push(volume);
      spentEntries.push(
        ...deletionEntriesOf(volume.name, (app ?? workload)?.detachedVolumes ?? {}),
      );
    }
    // An `up` gets this far with a recreated volume only if an entry has given up the deleted one, or nothing needs it yet.
    const isAwaited = (name: string) =>
      this.deleted.includes(name) && surplus.some((other) => other.name === name);
    const unlabelled = this.stored
      .filter(({ name, labels }) => !(stackLabel in labels) && !isAwaited(name))
      .filter(({ name }) => name.startsWith(this.#prefix))
      .map(({ name }) => name);
    return { surplus, spentEntries, unlabelled };
  }

  /** The state's container of a member, if it has a workload. An app of its group can have run only before it. */
  lastWorkload(member: string): LastContainer | undefined {
    const recorded = this.#containers.find(({ name }) => name === member);
    return recorded && workloadLabel in recorded.labels ? lastContainer(recorded) : undefined;
  }

  /** The container of the app beside a member. After a failed release, the one that runs is not the state's. */
  lastInstance(member: string): LastContainer | undefined {
    const running = (this.#inventory?.containers ?? []).filter(({ isRunning }) => isRunning);
    // Docker lists the newest container first.
    const last = [...this.#containers, ...running].findLast(
      ({ labels }) => labels[memberLabel] === member,
    );
    return last && lastContainer(last);
  }

  /** The anonymous volumes with data of a container, by its name or ID. The state does not have them. */
  unnamedIn(container: string | undefined): Mount[] {
    const containers = this.#inventory?.containers ?? [];
    const found = containers.find(({ id, name }) => container === id || container === name);
    return found ? anonymousVolumesOf(found) : [];
  }
}

function lastContainer(container: DataContainer): LastContainer {
  const { labels, data = [] } = container;
  return {
    engine: labels[engineLabel],
    mounts: [...dataMountsOf(container), ...data.filter(isHostFolder)],
  };
}
