/** The description of an agent's container, from which everything else about the container is derived. */
import { createHash } from "node:crypto";
import { type ContainerLimits, cpuPeriod, cpuQuota } from "../../docker/limits.ts";
import type { VolumeNames } from "../../naming/names.ts";
import { orUnknown, unknownText } from "../../naming/resourceTypes.ts";
import {
  type AgentStart,
  agentUser,
  configFile,
  configFolder,
  dataFolder,
  fixedConfig,
  gossipPort,
  logging,
  startArguments,
  stopGrace,
} from "../../serf/config.ts";

/** The most processes and threads of a container. An agent has about ten. */
export const processLimit = 128;

export const ownTmpfs = `size=1m,mode=0700,uid=${agentUser},gid=${agentUser},noexec,nosuid,nodev`;

export interface AgentMount {
  readonly volume: string;
  readonly path: string;
  readonly isReadOnly: boolean;
}

function agentMounts(volumes: VolumeNames): AgentMount[] {
  return [
    { volume: volumes.config, path: configFolder, isReadOnly: true },
    { volume: volumes.data, path: dataFolder, isReadOnly: false },
  ];
}

export function engineMounts(volumes: VolumeNames) {
  return agentMounts(volumes).map(({ volume, path, isReadOnly }) => ({
    Type: "volume",
    Source: volume,
    Target: path,
    ReadOnly: isReadOnly,
  }));
}

/**
 * The number of processors that a Go program uses. Its own minimum is two, with which an idle agent takes a fifth more
 * processor time for waking threads. Source: https://pkg.go.dev/runtime#GOMAXPROCS
 */
const cpuCountVariable = "GOMAXPROCS";

/** Where Serf's command line finds the RPC in a container on its host's network, without the port. */
const rpcVariable = "SERF_RPC_ADDR=127.0.0.1:";

/** The RPC port in the environment of a container on its host's network; undefined for other containers. */
export function rpcPortIn(environment: readonly string[]): number | undefined {
  const found = environment.find((variable) => variable.startsWith(rpcVariable));
  return found === undefined ? undefined : Number(found.slice(rpcVariable.length));
}

/** Whether a variable of a container, as `NAME=value`, comes from {@link describeContainer}. */
export function isAgentVariable(variable: string): boolean {
  return variable.startsWith("SERF_") || variable.startsWith(`${cpuCountVariable}=`);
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
  readonly ownMounts?: readonly AgentMount[];
}

export interface PublishedPort {
  readonly protocol: "tcp" | "udp";
  readonly internal: number;
  readonly address: string;
  readonly port: number;
}

export type ContainerDescription = ReturnType<typeof describeContainer>;

/** The resource, the spec label, the test of an image and the comparison with a running container all use this. */
export function describeContainer(container: AgentContainer) {
  const { name, image, network, address, volumes, limits, publish, rpcPort } = container;
  const { ports = [], otherNetworks = [], ownMounts = [] } = container;
  const protocols = publish === undefined ? [] : (["tcp", "udp"] as const);
  return {
    image,
    // The arguments of the image's entry point.
    command: [configFile(container.group), ...startArguments(container)],
    // Of every program in the container, including handlers and programs that users run.
    environment: [
      `${cpuCountVariable}=${Math.ceil(limits.cpus)}`,
      `SERF_DATA=${dataFolder}/${name}`,
      ...(rpcPort === undefined ? [] : [`${rpcVariable}${rpcPort}`]),
    ],
    // The part of the agent's configuration that only a restart can change.
    configuration: fixedConfig({ rpcPort }),
    mounts: [...agentMounts(volumes), ...ownMounts],
    isRootReadOnly: true,
    /** The writable folders in addition to the agent's data. */
    tmpfs: {
      "/run": ownTmpfs,
      "/tmp": "size=16m,mode=1777,noexec,nosuid,nodev",
    },
    droppedCapabilities: ["ALL"],
    /** No program can gain more privileges than its parent. */
    securityOptions: ["no-new-privileges=true"],
    memory: limits.memory,
    /** MiB of memory and swap together. */
    memoryWithSwap: limits.memory,
    cpuPeriod,
    cpuQuota: cpuQuota(limits),
    processLimit,
    logDriver: logging.driver,
    logOptions: logging.options,
    /**
     * Not `unless-stopped`: Docker takes a container that was sent any signal, such as the one that reloads an agent, for
     * stopped by hand, and would neither restart it nor start it again with the engine. The stop signal in
     * docker/Dockerfile is needed for that as well.
     *
     * Source: https://github.com/moby/moby/blob/master/daemon/kill.go
     */
    restartPolicy: "always",
    stopGrace,
    // If omitted, the provider reads back the network's name and replaces the container.
    networkMode: network === hostNetwork ? hostNetwork : "bridge",
    network: network === hostNetwork ? { name: network } : { name: network, address },
    // Left out if there are none: the hash of the description must stay as it is.
    ...(otherNetworks.length > 0 && { otherNetworks }),
    ports: [
      ...protocols.map((protocol): PublishedPort => ({
        protocol,
        internal: gossipPort,
        ...publish!,
      })),
      ...ports,
    ],
  };
}

/** Docker's name for the network of the engine's host. */
export const hostNetwork = "host";

/** A short hash of what has the same text as JSON. If that of a container's description differs, it is replaced. */
export function hashOf(described: object): string {
  const text = orUnknown(JSON.stringify(described));
  if (text === unknownText) return text;
  return createHash("sha256").update(text).digest("hex").slice(0, 12);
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
