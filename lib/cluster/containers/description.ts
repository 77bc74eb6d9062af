/** The description of an agent's container, from which everything else about the container is derived. */
import { createHash } from "node:crypto";
import { type ContainerLimits, cpuPeriod, cpuQuota } from "../../docker/limits.ts";
import { type VolumeNames, workloadAgentVolume } from "../../naming/names.ts";
import { orUnknown, unknownString } from "../../naming/resourceTypes.ts";
import {
  agentUser,
  configFile,
  configFolder,
  dataFolder,
  fixedConfig,
  gossipPort,
  logging,
  privateFolder,
} from "../../serf/config.ts";
import { type AgentStart, startArguments } from "../../serf/start.ts";
import { stopGrace } from "../../serf/stop.ts";
import { type Metrics, metricsPort } from "../../settings/metrics.ts";
import type { ContainerOptions } from "../../settings/program/containerOptions.ts";
import { handlersPath } from "../../settings/program/memberPaths.ts";
import type { PublishedPort } from "../../settings/program/publishedPorts.ts";
import { scratchFolders } from "../../settings/program/volumes.ts";
import { privateVolumeOf } from "../../naming/volumes.ts";
import type { CommonDescription } from "./userContainer.ts";
import { type MemberWorkload, workloadOverrides } from "./workload.ts";

/** The maximum number of processes and threads in a container. An agent has about ten. */
export const processLimit = 128;

export const agentTmpfsOptions = `size=1m,mode=0700,uid=${agentUser},gid=${agentUser},noexec,nosuid,nodev`;

export interface AgentMount {
  readonly volume: string;
  readonly path: string;
  readonly isReadOnly: boolean;
}

function agentMounts(volumes: VolumeNames, hasPrivateVolume = false): AgentMount[] {
  const privateMount = { volume: privateVolumeOf(volumes), path: privateFolder, isReadOnly: true };
  return [
    { volume: volumes.config, path: configFolder, isReadOnly: true },
    { volume: volumes.data, path: dataFolder, isReadOnly: false },
    ...(hasPrivateVolume ? [privateMount] : []),
  ];
}

export function engineMounts(volumes: VolumeNames, hasPrivateVolume = false) {
  return agentMounts(volumes, hasPrivateVolume).map(({ volume, path, isReadOnly }) => ({
    Type: "volume",
    Source: volume,
    Target: path,
    ReadOnly: isReadOnly,
  }));
}

/**
 * The number of CPUs that a Go program uses. Go's default is at least two, with which an idle agent spends a fifth more
 * CPU time on waking threads. Source: https://pkg.go.dev/runtime#GOMAXPROCS
 */
const cpuCountVariable = "GOMAXPROCS";

/** The variable, without the port, that gives the Serf CLI the RPC address in a container on the host network. */
const rpcVariable = "SERF_RPC_ADDR=127.0.0.1:";

/** The RPC port in the environment of a container on its host's network; undefined for other containers. */
export function rpcPortIn(environment: readonly string[]): number | undefined {
  const assignment = environment.find((variable) => variable.startsWith(rpcVariable));
  return assignment === undefined ? undefined : Number(assignment.slice(rpcVariable.length));
}

export interface AgentContainer extends AgentStart {
  /** The group whose configuration the agent reads: a group of joiners, `seed` or `host`. */
  readonly group: string;
  readonly image: string;
  /** The network's name; `host` for the network of the engine's host. */
  readonly network: string;
  readonly volumes: VolumeNames;
  readonly limits: ContainerLimits;
  /** The loopback port of the RPC in a container on its host's network. Default: 7373. */
  readonly rpcPort?: number;
  /** The host's address and port at which the gossip port is published. Default: not published. */
  readonly publish?: { readonly address: string; readonly port: number };
  readonly otherNetworks?: readonly string[];
  readonly ports?: readonly PublishedPort[];
  /** Default: the member serves none. */
  readonly metrics?: Metrics;
  /** Whether it mounts the volume with the files that other members must not read. Default: false. */
  readonly hasPrivateVolume?: boolean;
  readonly ownMounts?: readonly AgentMount[];
  /** Seconds that the container may need to stop, in addition to the agent's own. Default: 0. */
  readonly extraStopTime?: number;
  /** The user's program, which the image has. Default: only the agent runs. */
  readonly workload?: MemberWorkload;
}

export interface ContainerDescription extends CommonDescription {
  readonly image: string;
  /** The arguments of the image's entry point. */
  readonly command: string[];
  /** The part of the agent's configuration that only a restart can change. */
  readonly configuration: object;
  readonly mounts: AgentMount[];
  readonly isRootReadOnly: boolean;
  /** The writable folders in addition to the agent's data. */
  readonly tmpfs: Readonly<Record<string, string>>;
  readonly droppedCapabilities: string[];
  /** 0 means no limit. */
  readonly processLimit: number;
  readonly restartPolicy: string;
  readonly networkMode: string;
  /** A container on the host network has no address of its own. */
  readonly network: { readonly name: string; readonly address?: string };
  readonly otherNetworks?: readonly string[];
  readonly ports: PublishedPort[];
  readonly advertised?: { readonly memberName: string; readonly port: number };
  /** The folders of a workload that need not last. Default: none. */
  readonly scratch?: readonly string[];
  /** Those of a workload's `containerOptions` that no other field has. Default: none. */
  readonly options?: Omit<ContainerOptions, "tmpfs" | "stopSignal" | "readOnly">;
  readonly workload?: Pick<
    MemberWorkload,
    "source" | "hostname" | "group" | "user" | "secretsRevision" | "filesHash" | "templatesHash"
  >;
}

/** Used by the resource, the spec label, the image check and drift detection. */
export function describeContainer(container: AgentContainer): ContainerDescription {
  const { workload } = container;
  const agent = describeAgent(container);
  if (workload === undefined) return agent;
  const scratch = scratchFolders(workload);
  return {
    ...agent,
    ...workloadOverrides(container, workload, agent),
    ...(scratch.length > 0 && { scratch }),
  };
}

/** The volume that has the member's `$SERF_DATA`. */
export function agentVolumeOf({ volumes, workload }: AgentContainer): string {
  return workload ? workloadAgentVolume(volumes, workload.hostname) : volumes.data;
}

function describeAgent(container: AgentContainer): ContainerDescription {
  const { name, image, network, address, volumes, limits, publish, rpcPort } = container;
  const { ports = [], otherNetworks = [], ownMounts = [], extraStopTime = 0 } = container;
  const { advertised, metrics, port = gossipPort } = container;
  const protocols = publish === undefined ? [] : (["tcp", "udp"] as const);
  return {
    image,
    command: [configFile(container.group), ...startArguments(container)],
    environment: [
      `${cpuCountVariable}=${Math.ceil(limits.cpus)}`,
      `SERF_DATA=${dataFolder}/${name}`,
      ...(rpcPort === undefined ? [] : [`${rpcVariable}${rpcPort}`]),
      ...(metrics ? [`SERF_METRICS_ADDR=:${metricsPort}`] : []),
    ],
    configuration: { ...fixedConfig({ rpcPort }), ...container.options },
    mounts: [...agentMounts(volumes, container.hasPrivateVolume), ...ownMounts],
    isRootReadOnly: true,
    tmpfs: {
      "/run": agentTmpfsOptions,
      // Only links; see docker/member/internal/edition.
      [handlersPath]: agentTmpfsOptions.replace("0700", "0755"),
      "/tmp": "size=16m,mode=1777,noexec,nosuid,nodev",
    },
    droppedCapabilities: ["ALL"],
    // No process can gain more privileges than its parent.
    securityOptions: ["no-new-privileges=true"],
    memory: limits.memory,
    memoryWithSwap: limits.memory,
    cpuPeriod,
    cpuQuota: cpuQuota(limits),
    processLimit,
    logDriver: logging.driver,
    logOptions: logging.options,
    /**
     * Not `unless-stopped`: Docker treats a container that was sent any signal, such as the agent's reload signal, as
     * manually stopped, and would neither restart it nor start it with the engine. The stop signal in docker/Dockerfile
     * is needed for the same reason.
     *
     * Source: https://github.com/moby/moby/blob/master/daemon/kill.go
     */
    restartPolicy: "always",
    stopGrace: stopGrace + extraStopTime,
    // If omitted, the provider reads back the network's name and replaces the container.
    networkMode: network === hostNetwork ? hostNetwork : "bridge",
    network: network === hostNetwork ? { name: network } : { name: network, address },
    // Omitted when empty, so that the hashes of existing descriptions do not change.
    ...(otherNetworks.length > 0 && { otherNetworks }),
    ports: [
      ...protocols.map((protocol): PublishedPort => ({
        protocol,
        internal: port,
        ...publish!,
      })),
      ...ports,
      ...(metrics ? [{ protocol: "tcp", internal: metricsPort, ...metrics } as const] : []),
    ],
    ...(advertised && { advertised: { memberName: advertised.memberName, port } }),
  };
}

/** Docker's name for the network of the engine's host. */
export const hostNetwork = "host";

/** A short hash of an object's JSON. A container is replaced when the hash of its description changes. */
export function hashOf(value: object): string {
  const json = orUnknown(JSON.stringify(value));
  if (json === unknownString) return json;
  return createHash("sha256").update(json).digest("hex").slice(0, 12);
}

/** A container's description in the form of the engine's API, without its networks, ports and volumes. */
export function engineContainer(
  description: ContainerDescription,
  labels: Readonly<Record<string, string>>,
) {
  const bytes = (mebibytes: number) => mebibytes * 2 ** 20;
  return {
    Image: description.image,
    Cmd: description.command,
    Env: description.environment,
    Labels: labels,
    StopTimeout: description.stopGrace,
    HostConfig: {
      ReadonlyRootfs: description.isRootReadOnly,
      Tmpfs: { ...description.tmpfs },
      CapDrop: description.droppedCapabilities,
      SecurityOpt: description.securityOptions,
      Memory: bytes(description.memory),
      MemorySwap: bytes(description.memoryWithSwap),
      CpuPeriod: description.cpuPeriod,
      CpuQuota: description.cpuQuota,
      PidsLimit: description.processLimit,
      LogConfig: { Type: description.logDriver, Config: description.logOptions },
    },
  };
}
