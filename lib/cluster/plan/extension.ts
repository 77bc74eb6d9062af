/** The interface through which a layer, such as the apps, extends the cluster without the cluster depending on it. */
import type { Engine } from "../../docker/engine.ts";
import type { ContainerLimits } from "../../docker/limits.ts";
import type { programBuild } from "../../serf/image.ts";
import type { PublishedPort } from "../../settings/program/publishedPorts.ts";
import type { AgentContainer } from "../containers/description.ts";

export interface ClusterExtension {
  /** By the name of the group. */
  readonly groups: ReadonlyMap<string, GroupExtension>;
  readonly images: readonly DerivedImage[];
  /** The names of additional bridge networks. */
  readonly networks: readonly string[];
  /** The names of the layer's containers, which must be free on the engine. */
  readonly containerNames: readonly string[];
  /** Whether the layer starts programs of its own, which must not wait for unrelated workloads. Default: false. */
  readonly hasPrograms?: boolean;
}

/** What differs for the members of one group. */
export interface GroupExtension {
  /** Additional tags. Default: none. */
  readonly tags?: Readonly<Record<string, string>>;
  /** The port at which members reach the layer's program by the group's name. Default: none. */
  readonly port?: number | undefined;
  /** The `ref` of a {@link DerivedImage}. Default: the group's Serf image. */
  readonly image?: string;
  /** Describes the member at a zero-based index, if members are containers. Default: an ordinary member. */
  readonly member?: (index: number) => MemberExtension;
  /** Applies if members are the tasks of a Swarm service. Default: an ordinary service. */
  readonly service?: ServiceExtension;
}

export interface MemberExtension {
  readonly container: Pick<
    AgentContainer,
    "extraStopTime" | "hasPrivateVolume" | "limits" | "otherNetworks" | "ownMounts" | "ports"
  >;
  /** The stack's containers that may hold this member's ports, and are stopped before it is created. */
  readonly displaces: readonly string[];
  /**
   * Says why the member's container is not ready, or returns undefined. Members with this check are replaced one at a time, whatever
   * `maxUnavailable` allows. Default: the member is ready when it is alive.
   */
  readonly whyNotReady?: ReadinessCheck;
}

export type ReadinessCheck = (engine: Engine, container: string) => Promise<string | undefined>;

/** A service with one task on each node, which publishes ports there. Its tasks are replaced one at a time. */
export interface ServiceExtension {
  readonly command: readonly string[];
  readonly limits: ContainerLimits;
  readonly ports: readonly PublishedPort[];
  /** Files next to the agent's configuration. The ID becomes part of the resource name. */
  readonly configs: readonly {
    readonly id: string;
    readonly file: string;
    readonly content: string;
  }[];
  /** The extension's part of the component's inputs in the state. */
  readonly inputs: object;
}

/** An image that is built on top of the stack's Serf image. */
export interface DerivedImage {
  /** The name and the type token of its component. */
  readonly id: string;
  readonly type: string;
  /** The name with the tag. */
  readonly ref: string;
  readonly source: ReturnType<typeof programBuild>;
  /** What the next run reads from the state. */
  readonly outputs: Readonly<Record<string, unknown>>;
}
