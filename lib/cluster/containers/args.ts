import type * as docker from "@pulumi/docker";
import type * as pulumi from "@pulumi/pulumi";
import {
  type AgentRole,
  engineLabel,
  generationLabel,
  groupLabel,
  labelList,
  type Labels,
  roleLabel,
  specLabel,
} from "../../naming/labels.ts";
import { type ContainerDescription, hashOf, hostNetwork } from "./description.ts";

interface ContainerMarks {
  readonly role: AgentRole;
  readonly group: string;
  readonly generation: string;
  readonly engine?: string | undefined;
}

export function containerLabels(
  labels: Labels,
  description: ContainerDescription,
  { role, group, generation, engine }: ContainerMarks,
): Record<string, string> {
  return {
    ...labels,
    [roleLabel]: role,
    [groupLabel]: group,
    [specLabel]: hashOf(description),
    [generationLabel]: generation,
    ...(engine !== undefined && { [engineLabel]: engine }),
  };
}

/**
 * The inputs of an agent's container. Known values are plain values instead of outputs, because every input of every
 * container is sent, compared and stored.
 *
 * @param network the network's name. Default: as described. An output of the network makes the container depend on it.
 */
export function containerArgs<Network extends pulumi.Input<string> = string>(
  name: string,
  description: ContainerDescription,
  labels: Readonly<Record<string, string>>,
  network: Network | string = description.network.name,
) {
  const { address } = description.network as { readonly address?: string };
  const networks: { name: Network | string; ipv4Address?: string }[] = [
    { name: network, ...(address !== undefined && { ipv4Address: address }) },
    ...(description.otherNetworks ?? []).map((name) => ({ name })),
  ];
  return {
    name,
    image: description.image,
    command: [...description.command],
    envs: [...description.environment],
    volumes: description.mounts.map(({ volume, path, isReadOnly }) => ({
      volumeName: volume,
      containerPath: path,
      ...(isReadOnly && { readOnly: true }),
    })),
    labels: labelList(labels),
    readOnly: description.isRootReadOnly,
    tmpfs: { ...description.tmpfs },
    capabilities: { drops: [...description.droppedCapabilities] },
    securityOpts: [...description.securityOptions],
    memory: description.memory,
    memorySwap: description.memoryWithSwap,
    // Not `cpus`: the provider reads back a different text from the one it was given, which shows as a change.
    cpuPeriod: description.cpuPeriod,
    cpuQuota: description.cpuQuota,
    logDriver: description.logDriver,
    logOpts: { ...description.logOptions },
    restart: description.restartPolicy,
    stopTimeout: description.stopGrace,
    destroyGraceSeconds: description.stopGrace,
    networkMode: description.networkMode,
    ...(description.network.name !== hostNetwork && { networksAdvanced: networks }),
    ...(description.ports.length > 0 && {
      ports: description.ports.map(({ protocol, internal, address, port }) => ({
        internal,
        external: port,
        ip: address,
        protocol,
      })),
    }),
  } satisfies docker.ContainerArgs;
}

/** The same as a state has them, with which a running container is compared. */
export type ContainerInputs = ReturnType<typeof containerArgs<string>>;
