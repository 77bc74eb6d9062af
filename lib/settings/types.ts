import type { EngineHost } from "../docker/host.ts";
import type { Allocation, RecordedAllocation, UsedAddresses } from "./allocate.ts";
import type { AppGroup } from "./apps/groups.ts";
import type { JoinerGroup } from "./groups.ts";
import type { Handler, HandlerFile } from "./handlers.ts";
import type { table } from "./table.ts";
import type { Values } from "./values/kinds.ts";

export type Configured = Values<typeof table>;

/** A process on this machine, or a container on the host network of the engine's host. */
export type HostAgentKind = Exclude<Configured["hostAgentIn"], "auto">;

/** A valid configuration, in which the settings are resolved that depend on others or on the place of deployment. */
export interface Settings
  extends
    Omit<
      Configured,
      "joiners" | "groups" | "handlers" | "hostAgentIn" | "maxUnavailable" | keyof Allocation
    >,
    Allocation {
  /** All groups of joiners; the first one is that of the setting `joiners`, the last one the balancer's if there is one. */
  readonly groups: readonly AppGroup[];
  readonly handlers: readonly Handler[];
  readonly hostAgentIn: HostAgentKind;
  /** How many members a change may take down at once; undefined means all. */
  readonly maxUnavailable: number | undefined;
}

/** The settings without those of apps and the balancer, which the cluster itself never reads. */
export interface ClusterSettings extends Omit<
  Settings,
  "groups" | "balancer" | "secrets" | "startAfterPowerLoss"
> {
  readonly groups: readonly JoinerGroup[];
}

/** The place of a deployment. */
export interface DeploymentFacts {
  readonly stack: string;
  readonly platform: NodeJS.Platform;
  /** The scripts that handlers can name. */
  readonly handlerFiles: readonly HandlerFile[];
  /** What is wrong with the stack's file as a whole. Default: nothing. */
  readonly fileErrors?: readonly string[];
  /** The docker client's engine. Default: the one at the local socket. */
  readonly engine?: EngineHost | undefined;
  /** Why the engine is not on this Linux host, although its address is local; see `whyElsewhere`. Default: it may be. */
  readonly elsewhere?: string | undefined;
  /** Where the host's agent runs according to the state, if the engine cannot be asked. Default: the engine decides. */
  readonly recordedHostAgentIn?: HostAgentKind | undefined;
  /** The subnet and the ports according to the state. Default: none. */
  readonly recorded?: RecordedAllocation;
  /** The subnets and ports of others. Default: none, or the engine has not been asked. */
  readonly taken?: UsedAddresses | undefined;
  /** The value of `pulumi:autonaming` as JSON. Default: not set. */
  readonly autonaming?: string | undefined;
  /** The bytes of the file at a path; `folder`, or undefined if there is nothing. Default: there is a small file. */
  readonly sizeOf?: (path: string) => number | "folder" | undefined;
  /** A file with secrets of the deployment that an image could get. Default: there is none. */
  readonly secretFileIn?: (folder: string, dockerfile?: string) => string | undefined;
  /** Whether Pulumi stores a setting, or a part of it, encrypted. Default: only the gossip key. */
  readonly isSecret?: (key: string) => boolean;
}
