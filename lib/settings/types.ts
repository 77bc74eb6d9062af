import type { EngineHost } from "../docker/host.ts";
import type { Allocation, AutoPorts, RecordedAllocation, UsedAddresses } from "./allocate.ts";
import type { AppGroup } from "./apps/groups.ts";
import type { LocalFiles } from "./program/fileRules.ts";
import type { JoinerGroup } from "./groups.ts";
import type { Handler, HandlerFile } from "./handlers.ts";
import type { LocalSource } from "./localSources.ts";
import type { table } from "./table.ts";
import type { Values } from "./values/kinds.ts";

export type Configured = Values<typeof table>;

/** A process on this machine, or a container on the host network of the engine's host. */
export type HostAgentKind = Exclude<Configured["hostAgentIn"], "auto">;

/** A valid configuration, with the settings resolved that depend on other settings or on the environment. */
export interface Settings
  extends
    Omit<Configured, "joiners" | "groups" | "handlers" | "hostAgentIn" | keyof Allocation>,
    Allocation {
  /** The size of the first group. */
  readonly joiners: number;
  /** All groups of joiners. The first is the group of the `joiners` setting; the balancer's group, if any, is last. */
  readonly groups: readonly AppGroup[];
  readonly autoPorts: AutoPorts;
  readonly handlers: readonly Handler[];
  readonly hostAgentIn: HostAgentKind;
}

/** The settings without those of apps and the balancer, which the cluster itself never reads. */
export interface ClusterSettings extends Omit<
  Settings,
  "groups" | "balancer" | "startAfterPowerLoss" | "importedFrom"
> {
  readonly groups: readonly JoinerGroup[];
}

/** Facts about the environment of a deployment that validation depends on. */
export interface DeploymentFacts extends LocalFiles {
  readonly stack: string;
  readonly platform: NodeJS.Platform;
  /** The scripts that handlers can name. */
  readonly handlerFiles: readonly HandlerFile[];
  /** File-level errors of the stack's configuration file. Default: none. */
  readonly fileErrors?: readonly string[];
  /** The docker client's engine. Default: the one at the local socket. */
  readonly engine?: EngineHost | undefined;
  /**
   * Why the engine is not on this Linux host although its address is local; see `remoteEngineReason`. Default: no known
   * reason.
   */
  readonly elsewhere?: string | undefined;
  /**
   * Where the host agent runs according to the state, if the engine is unreachable. Default: derived from the engine.
   */
  readonly recordedHostAgentIn?: HostAgentKind | undefined;
  /** Whether the stack's host agent is a process already, or the engine refuses its container. Default: false. */
  readonly needsHostProcess?: boolean;
  /** Whether the processes that this run starts are killed after it, as by a CI runner. Default: false. */
  readonly killsProcesses?: boolean;
  /** The subnet and the ports according to the state. Default: none. */
  readonly recorded?: RecordedAllocation;
  /** The subnets and ports already in use. Default: none, or the engine was not queried. */
  readonly taken?: UsedAddresses | undefined;
  /** The value of `pulumi:autonaming` as JSON. Default: not set. */
  readonly autonaming?: string | undefined;
  /** A file's text; undefined if there is no such file, or it is not text. Default: assumes an empty file. */
  readonly readText?: (path: string) => string | undefined;
  /** Finds a path with deployment secrets that a setting would read. Default: finds none. */
  readonly secretFileIn?: (source: LocalSource) => string | undefined;
  /** Whether `gossipKey` is an output that a preview does not know yet. Default: false. */
  readonly hasUnknownKey?: boolean;
  /** Whether Pulumi stores a setting, or a part of it, encrypted. Default: only the gossip key. */
  readonly isSecret?: (key: string) => boolean;
  /** The variables of the containers and services in the state, as `NAME=value`. Default: none. */
  readonly deployedVariables?: ReadonlySet<string>;
}
