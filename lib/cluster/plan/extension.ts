/** How a layer, such as the apps, adds to the cluster without the cluster knowing it. */
import type { ContainerLimits } from "../../docker/limits.ts";
import type { AgentContainer, PublishedPort } from "../containers/description.ts";

export interface ClusterExtension {
  /** By the name of the group. */
  readonly groups: ReadonlyMap<string, GroupExtension>;
  readonly images: readonly DerivedImage[];
  /** The names of further bridge networks. */
  readonly networks: readonly string[];
  /** The names of the layer's containers, which must be free on the engine. */
  readonly containerNames: readonly string[];
}

/** What differs for the members of one group. */
export interface GroupExtension {
  /** Default: none beside the group's own. */
  readonly tags?: Readonly<Record<string, string>>;
  /** The `ref` of a {@link DerivedImage}. Default: the group's Serf image. */
  readonly image?: string;
  /** Describes the member with an index from 0, where members are containers. Default: like any other. */
  readonly member?: (index: number) => MemberExtension;
  /** Where members are the tasks of a Swarm service. Default: like any other. */
  readonly service?: ServiceExtension;
}

export interface MemberExtension {
  readonly container: Pick<AgentContainer, "limits" | "otherNetworks" | "ownMounts" | "ports">;
  /** The stack's containers that may hold this member's ports, and are stopped before it is created. */
  readonly displaces: readonly string[];
  /**
   * Says why the member's container is not ready, or returns undefined. Members with this check are replaced one at a time, whatever
   * `maxUnavailable` allows. Default: the member is ready when it is alive.
   */
  readonly whyNotReady?: ReadinessCheck;
}

export type ReadinessCheck = (container: string) => Promise<string | undefined>;

/** A service with one task on each node, which publishes ports there. Its tasks are replaced one at a time. */
export interface ServiceExtension {
  readonly command: readonly string[];
  readonly limits: ContainerLimits;
  readonly ports: readonly PublishedPort[];
  /** Files beside the agent's configuration. The ID becomes a part of the resource's name. */
  readonly configs: readonly {
    readonly id: string;
    readonly file: string;
    readonly content: string;
  }[];
  /** What the state shows of the extension among the component's inputs. */
  readonly inputs: object;
}

/** An image that is built on top of the stack's Serf image. */
export interface DerivedImage {
  /** The name and the type token of its component. */
  readonly id: string;
  readonly type: string;
  /** The name with the tag. */
  readonly ref: string;
  readonly context: string;
  readonly buildArgs: Readonly<Record<string, string>>;
  /** What the next run reads from the state. */
  readonly outputs: Readonly<Record<string, unknown>>;
}
