import { agentRoles, roleLabel } from "../naming/labels.ts";
import type { NamedEngine } from "./scope.ts";

export type FoundLabels = Readonly<Record<string, string>>;

/** A volume, which has what containers and networks have as well. */
export interface FoundVolume {
  readonly name: string;
  readonly labels: FoundLabels;
  /** When it was created, in milliseconds of the engine's clock. Default: not needed. */
  readonly created?: number | undefined;
  /** Its engine, if the stack has several. Default: not needed. */
  readonly engine?: NamedEngine | undefined;
}

export interface FoundContainer extends FoundVolume {
  readonly id: string;
  readonly isRunning: boolean;
  /** The engine's name for its state, for example `exited`. */
  readonly state?: string;
  /** Its configured address on a network; the first one if there are several. Default: none. */
  readonly address?: string | undefined;
  /** The IDs of its networks. Default: not needed. */
  readonly networks?: readonly string[];
  /** Its present addresses, by the names of its networks. Default: not needed. */
  readonly addresses?: Readonly<Record<string, string>>;
  /** The names of its volumes, by their folders. Default: not needed. */
  readonly volumes?: Readonly<Record<string, string>>;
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

/** The place of a container on a network. */
export interface EngineEndpoint {
  readonly IPAddress: string;
  readonly Aliases?: readonly string[] | null;
  readonly IPAMConfig?: { readonly IPv4Address?: string } | null;
}

/** A container as the engine itself describes it. */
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
  };
  /** How often the engine has restarted it after it ended by itself. */
  readonly RestartCount: number;
  readonly Config: {
    readonly Image: string;
    readonly Cmd: readonly string[] | null;
    readonly Entrypoint: readonly string[] | null;
    readonly Env: readonly string[] | null;
    readonly User: string;
    readonly Labels: FoundLabels | null;
    readonly StopTimeout?: number;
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
    readonly RestartPolicy: { readonly Name: string };
    readonly Privileged: boolean;
    readonly ReadonlyRootfs: boolean;
    readonly CapAdd: readonly string[] | null;
    readonly CapDrop: readonly string[] | null;
    readonly PortBindings: Readonly<
      Record<string, readonly { readonly HostIp: string; readonly HostPort: string }[] | null>
    > | null;
  };
  readonly Mounts: readonly {
    readonly Type: string;
    readonly Name?: string;
    readonly Source: string;
    readonly Destination: string;
    readonly RW: boolean;
  }[];
  readonly NetworkSettings: {
    readonly Networks: Readonly<Record<string, EngineEndpoint>> | null;
  };
}

/** What belongs to other states of a stack with the same name. */
export type Namesakes = Pick<Inventory, "containers" | "networks" | "volumes">;

/** The objects of a state on the engine, and all networks. */
export interface Inventory {
  readonly containers: readonly FoundContainer[];
  /** The names of what does not belong to the stack. */
  readonly foreign: {
    readonly containers: readonly string[];
    readonly volumes: readonly string[];
    /** Those of the volumes that a stack with another name has made. */
    readonly stackVolumes: readonly string[];
    /** With tags. */
    readonly images: readonly string[];
  };
  /** They are foreign as well. */
  readonly namesakes: Namesakes;
  readonly networks: readonly FoundNetwork[];
  readonly images: readonly FoundImage[];
  readonly volumes: readonly FoundVolume[];
}

/** The running containers with agents, the seed's first. */
export function agentsThatRun(containers: readonly FoundContainer[]): FoundContainer[] {
  return agentsAmong(containers).filter(({ isRunning }) => isRunning);
}

/** The containers with agents, the seed's first. */
export function agentsAmong(containers: readonly FoundContainer[]): FoundContainer[] {
  const rank = ({ labels }: FoundContainer) =>
    agentRoles.findIndex((role) => role === labels[roleLabel]);
  return containers.filter((found) => rank(found) >= 0).sort((a, b) => rank(a) - rank(b));
}
