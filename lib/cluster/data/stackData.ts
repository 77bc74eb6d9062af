/** What the state and the engines know about the volumes of apps and workloads, and about who has mounted them. */
import type { FoundContainer, Inventory } from "../../docker/found.ts";
import { isHostFolder, type Mount } from "../../docker/mounts.ts";
import { engineLabel, labelsIn, memberLabel, workloadLabel } from "../../naming/labels.ts";
import {
  appType,
  containerType,
  nameFromUrn,
  type Outputs,
  type RecordedResource,
  volumeType,
} from "../../naming/resourceTypes.ts";
import { anonymousVolumesOf } from "../../migrations/anonymousVolumes.ts";
import { recordedData, recordedVolumes } from "../containers/volumes.ts";
import {
  dataMountsOf,
  type GroupVolume,
  groupVolumes,
  type KnownVolume,
  type MountingContainer,
  type StackGroups,
} from "./groupVolumes.ts";

interface RecordedVolume {
  /** The name of its resource, without the cluster's prefix. */
  readonly resource: string;
  /** Its name on the engine. */
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** The container that last had the data of a member, or of the app instance beside it. */
export interface LastContainer {
  /** Undefined if the stack has only one. */
  readonly engine: string | undefined;
  readonly mounts: readonly Mount[];
}

type DataContainer = MountingContainer & Pick<FoundContainer, "name" | "data">;

export class StackData {
  /** The volumes with the groups' data. Without an engine, those that the state's containers mount. */
  readonly groupVolumes: readonly GroupVolume<KnownVolume>[];
  /**
   * The volumes on the engines that are the stack's, also those that an earlier state has left, or no stack's. Empty if
   * the engines were not inspected.
   */
  readonly stored: readonly KnownVolume[];
  /** The names of the volumes that stacks with other names have created. */
  readonly foreign: readonly string[];
  readonly #volumes: ReadonlyMap<string, RecordedVolume>;
  /** The names of the volumes that were deployed, also of those that a refresh has dropped from the state. */
  readonly #deployed: ReadonlySet<string>;
  readonly #containers: readonly DataContainer[];
  readonly #inventory: Inventory | undefined;

  /** @param inventory undefined if the engines were not inspected. */
  constructor(
    stack: StackGroups,
    resources: readonly RecordedResource[],
    inventory: Inventory | undefined,
  ) {
    const labelsOf = ({ labels }: Outputs) => Object.fromEntries(labelsIn(labels));
    this.#inventory = inventory;
    this.#volumes = new Map(
      resources
        .filter(({ urn, type }) => type === volumeType && urn.includes(`${appType}$`))
        .map(({ urn, outputs = {} }) => {
          const name = String(outputs["name"]);
          return [name, { resource: nameFromUrn(urn), name, labels: labelsOf(outputs) }];
        }),
    );
    const ofComponents = resources
      .filter(({ type }) => type === appType)
      .flatMap(({ outputs }) => (outputs?.["volumes"] ?? []) as readonly string[]);
    this.#deployed = new Set([...this.#volumes.keys(), ...ofComponents]);
    this.#containers = resources
      .filter(({ type }) => type === containerType)
      .map(({ outputs = {} }) => ({
        name: String(outputs["name"]),
        labels: labelsOf(outputs),
        volumes: Object.fromEntries(recordedVolumes(outputs)),
        data: recordedData(outputs),
      }));
    this.stored = inventory ? storedVolumes(inventory) : [];
    this.foreign = inventory?.foreign.stackVolumes ?? [];
    const mounted = new Set(this.#containers.flatMap(dataMountsOf).map(({ name }) => name));
    this.groupVolumes = groupVolumes(
      stack,
      [...(inventory?.containers ?? []), ...this.#containers],
      // The engine does not matter here, and is not known for all.
      inventory
        ? this.stored.map(({ name, labels }) => ({ name, labels }))
        : [...mounted].map((name) => ({ name, labels: {} })),
    );
  }

  /** The state has the volumes that the settings declare, or once did. */
  recorded(name: string): RecordedVolume | undefined {
    return this.#volumes.get(name);
  }

  exists(name: string): boolean {
    return this.#volumes.has(name) || this.#isOnEngine(name);
  }

  /** Whether it was deployed, but somebody has removed it from its engine. */
  isLost(name: string): boolean {
    return this.#inventory !== undefined && this.#deployed.has(name) && !this.#isOnEngine(name);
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

  #isOnEngine(name: string): boolean {
    const { volumes = [], foreign } = this.#inventory ?? {};
    return [...volumes.map((volume) => volume.name), ...(foreign?.volumes ?? [])].includes(name);
  }
}

function lastContainer(container: DataContainer): LastContainer {
  const { labels, data = [] } = container;
  return {
    engine: labels[engineLabel],
    mounts: [...dataMountsOf(container), ...data.filter(isHostFolder)],
  };
}

function storedVolumes({ volumes, otherStates, foreign }: Inventory): KnownVolume[] {
  const labelled = new Set([
    ...otherStates.volumes.map(({ name }) => name),
    ...foreign.stackVolumes,
  ]);
  const unlabelled = foreign.volumes.filter((name) => !labelled.has(name));
  return [...volumes, ...otherStates.volumes, ...unlabelled.map((name) => ({ name, labels: {} }))];
}
