import type { Inventory } from "../docker/found.ts";
import type { KnownVolume } from "../cluster/data/groupVolumes.ts";
import type { RecordedVolume } from "./recorded.ts";

/** Which volumes of apps there are, by their names: in the state, and on the engines. */
export class AppVolumes {
  readonly #recorded: ReadonlyMap<string, RecordedVolume>;
  readonly #inventory: Inventory | undefined;

  /** @param inventory undefined if the engines were not inspected. */
  constructor(recorded: Iterable<RecordedVolume>, inventory: Inventory | undefined) {
    this.#recorded = new Map([...recorded].map((volume) => [volume.name, volume]));
    this.#inventory = inventory;
  }

  /**
   * The volumes on the engines that are the stack's, also those that an earlier state has left, or no stack's. Undefined
   * if the engines were not inspected.
   */
  get stored(): readonly KnownVolume[] | undefined {
    if (this.#inventory === undefined) return undefined;
    const { volumes, otherStates, foreign } = this.#inventory;
    const labelled = new Set([
      ...otherStates.volumes.map(({ name }) => name),
      ...foreign.stackVolumes,
    ]);
    const unlabelled = foreign.volumes.filter((name) => !labelled.has(name));
    return [
      ...volumes,
      ...otherStates.volumes,
      ...unlabelled.map((name) => ({ name, labels: {} })),
    ];
  }

  /** The state has the volumes that an app's settings declare, or once did. */
  recorded(name: string): RecordedVolume | undefined {
    return this.#recorded.get(name);
  }

  exists(name: string): boolean {
    return this.#recorded.has(name) || this.#isOnEngine(name);
  }

  /** Whether the state has it, but somebody has removed it from its engine. */
  isLost(name: string): boolean {
    return this.#inventory !== undefined && this.#recorded.has(name) && !this.#isOnEngine(name);
  }

  #isOnEngine(name: string): boolean {
    const { volumes = [], foreign } = this.#inventory ?? {};
    return [...volumes.map((volume) => volume.name), ...(foreign?.volumes ?? [])].includes(name);
  }
}
