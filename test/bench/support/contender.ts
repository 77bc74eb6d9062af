import type { Cluster } from "./place.ts";
import type { ContenderName } from "./result.ts";

/** A tool that brings clusters up. */
export interface Contender {
  readonly name: ContenderName;
  /** Writes the files that declare a cluster. Not measured; creates nothing on the engine. */
  readonly prepare: (cluster: Cluster) => Promise<Steps>;
}

/** What a contender does with a cluster, and is measured. Every step throws on failure. */
export interface Steps {
  /** @returns the CPU seconds of its own processes. */
  readonly up: () => Promise<number>;
  readonly destroy: () => Promise<unknown>;
  /** Plans. Throws when the plan has changes. */
  readonly plan?: () => Promise<unknown>;
  /** Applies again. Throws when that changes anything. */
  readonly apply?: () => Promise<unknown>;
  /** @returns the size of the state in bytes. */
  readonly state?: () => Promise<number>;
  readonly own?: OwnSteps;
}

/** What only this project has, whose `up` returns when the cluster has formed. */
interface OwnSteps {
  /** The seed's container. For the other contenders, its name has the cluster's prefix. */
  readonly seed: string;
  /** The label of all containers, as `key=value`. The other contenders use the bench's label. */
  readonly label: string;
  /** Changes the declared number of joiners. Not measured; the next `up` applies it. */
  readonly resize: (joiners: number) => Promise<unknown>;
  /** Changes a file of the image's build context. Not measured; the next `up` applies it. */
  readonly touch: () => Promise<void>;
}
