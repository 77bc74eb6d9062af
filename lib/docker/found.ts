import { agentRoles, memberLabel, roleLabel } from "../naming/labels.ts";
import type { Engine } from "./engine.ts";
import type { Mount, ReportedMount } from "./mounts.ts";

export type FoundLabels = Readonly<Record<string, string>>;

/** A volume. Containers and networks have the same fields. */
export interface FoundVolume {
  readonly name: string;
  readonly labels: FoundLabels;
  /** The creation time in milliseconds, by the engine's clock. */
  readonly created?: number | undefined;
  /** Whether a driver or its options say where a volume's data is. Default: no. */
  readonly isCustom?: boolean;
  readonly engine: Engine;
}

export interface FoundContainer extends FoundVolume {
  readonly id: string;
  readonly isRunning: boolean;
  /** The engine's name for its state, for example `exited`. */
  readonly state?: string;
  /** Whether it has been running for less than ten seconds. Default: no. */
  readonly hasJustStarted?: boolean;
  /** The configured address on the first network. Default: none. */
  readonly address?: string | undefined;
  /** The IDs of its networks. */
  readonly networks?: readonly string[];
  /** The current addresses, by network name. */
  readonly addresses?: Readonly<Record<string, string>>;
  /** The volume names, by mount point. */
  readonly volumes?: Readonly<Record<string, string>>;
  /** The volumes and host folders that hold its data. */
  readonly data?: readonly Mount[];
  /** The names of all its volumes and the paths of all its host folders, also of read-only ones. */
  readonly sources?: readonly string[];
  /** The published host addresses, as `address:port/protocol`. */
  readonly published: readonly string[];
}

export interface FoundNetwork extends FoundVolume {
  readonly id: string;
  /** In CIDR notation. */
  readonly subnets: readonly string[];
}

export interface FoundImage {
  readonly id: string;
  /** Names with tags. */
  readonly names: readonly string[];
  readonly labels: FoundLabels;
}

/** A container's endpoint on a network. */
export interface EngineEndpoint {
  readonly IPAddress: string;
  readonly Aliases?: readonly string[] | null;
  readonly IPAMConfig?: { readonly IPv4Address?: string } | null;
}

/** The result of inspecting a container. */
export interface InspectedContainer {
  readonly Id: string;
  readonly Name: string;
  readonly Created: string;
  /** The image's ID. */
  readonly Image: string;
  readonly State: {
    readonly Status: string;
    readonly Running: boolean;
    readonly Error: string;
    readonly ExitCode: number;
    readonly StartedAt: string;
    readonly FinishedAt: string;
    readonly Health?: { readonly Status: string };
  };
  /** How often the engine has restarted the container after it exited. */
  readonly RestartCount: number;
  readonly Config: {
    readonly Image: string;
    readonly Hostname: string;
    readonly Cmd: readonly string[] | null;
    readonly Entrypoint: readonly string[] | null;
    readonly Env: readonly string[] | null;
    readonly User: string;
    readonly Labels: FoundLabels | null;
    readonly StopTimeout?: number;
    /** The timeout is in nanoseconds. */
    readonly Healthcheck?: { readonly Test?: readonly string[] | null; readonly Timeout?: number };
  };
  readonly HostConfig: Readonly<Record<string, unknown>> & {
    readonly Memory: number;
    readonly MemorySwap: number;
    readonly MemoryReservation: number;
    readonly NanoCpus: number;
    readonly CpuPeriod: number;
    readonly CpuQuota: number;
    readonly CpuShares: number;
    readonly CpusetCpus: string;
    readonly BlkioWeight: number;
    readonly PidsLimit: number | null;
    readonly RestartPolicy: { readonly Name: string; readonly MaximumRetryCount?: number };
    readonly PortBindings: Readonly<
      Record<string, readonly { readonly HostIp: string; readonly HostPort: string }[] | null>
    > | null;
  };
  readonly Mounts: readonly ReportedMount[];
  readonly NetworkSettings: {
    readonly Networks: Readonly<Record<string, EngineEndpoint>> | null;
  };
}

/** The objects that belong to other states of a stack with the same name. */
export type OtherStateObjects = Pick<Inventory, "containers" | "networks" | "volumes">;

/** The objects of a state on the engine, and all networks. */
export interface Inventory {
  readonly containers: readonly FoundContainer[];
  /** The names of the objects that do not belong to the stack. */
  readonly foreign: {
    readonly containers: readonly string[];
    readonly volumes: readonly string[];
    /** The foreign volumes that a stack with another name created. */
    readonly stackVolumes: readonly string[];
    /** With tags. */
    readonly images: readonly string[];
  };
  /** These objects also count as foreign. */
  readonly otherStates: OtherStateObjects;
  readonly networks: readonly FoundNetwork[];
  readonly images: readonly FoundImage[];
  readonly volumes: readonly FoundVolume[];
}

/** A filter for the objects on one of a stack's engines. */
export function isOn({ name }: Engine): (object: Pick<FoundVolume, "engine">) => boolean {
  return ({ engine }) => engine.name === name;
}

/** The running containers with agents, the seed's first. */
export function runningAgentContainers(containers: readonly FoundContainer[]): FoundContainer[] {
  return agentsAmong(containers).filter(({ isRunning }) => isRunning);
}

/** The name of the member that has a workload, or beside which an app runs. */
export function memberOf({ labels, name }: FoundContainer): string {
  return labels[memberLabel] ?? name;
}

/** One container for each member: the one that runs, which has the newer data, or else the newest. */
export function currentContainers(instances: readonly FoundContainer[]): FoundContainer[] {
  const byMember = [...Map.groupBy(instances, memberOf).values()];
  return byMember.map((own) => own.find(({ isRunning }) => isRunning) ?? own[0]!);
}

/** The containers with agents, the seed's first. */
export function agentsAmong(containers: readonly FoundContainer[]): FoundContainer[] {
  const rank = ({ labels }: FoundContainer) =>
    agentRoles.findIndex((role) => role === labels[roleLabel]);
  return containers.filter((container) => rank(container) >= 0).sort((a, b) => rank(a) - rank(b));
}
