import type * as docker from "@pulumi/docker";
import type * as pulumi from "@pulumi/pulumi";
import { type Mount, scratchLabels } from "../../docker/mounts.ts";
import {
  type AgentRole,
  engineLabel,
  filesLabel,
  generationLabel,
  gossipPortLabel,
  groupLabel,
  memberNameLabel,
  labelList,
  type Labels,
  roleLabel,
  secretsRevisionLabel,
  specLabel,
  templatesLabel,
  workloadLabel,
} from "../../naming/labels.ts";
import { memberProgram } from "../../naming/names.ts";
import { agentUser } from "../../serf/config.ts";
import type { ContainerOptions } from "../../settings/program/containerOptions.ts";
import { type ContainerDescription, hashOf, hostNetwork } from "./description.ts";
import { portArgs } from "./ports.ts";
import { type CommonDescription, isResetEntrypoint } from "./userContainer.ts";

interface ContainerLabelValues {
  readonly role: AgentRole;
  readonly group: string;
  readonly generation: string;
  readonly engine?: string | undefined;
}

export function containerLabels(
  labels: Labels,
  description: ContainerDescription,
  { role, group, generation, engine }: ContainerLabelValues,
): Record<string, string> {
  const { advertised, workload, scratch = [] } = description;
  return {
    ...labels,
    [roleLabel]: role,
    [groupLabel]: group,
    [specLabel]: hashOf(description),
    [generationLabel]: generation,
    ...(engine !== undefined && { [engineLabel]: engine }),
    ...(advertised && {
      [memberNameLabel]: advertised.memberName,
      [gossipPortLabel]: String(advertised.port),
    }),
    ...(workload && {
      [workloadLabel]: workload.source,
      [secretsRevisionLabel]: workload.secretsRevision,
    }),
    ...scratchLabels(scratch),
    ...(workload?.filesHash !== undefined && { [filesLabel]: workload.filesHash }),
    ...(workload?.templatesHash !== undefined && { [templatesLabel]: workload.templatesHash }),
  };
}

/** The inputs of a container resource. A running container is compared with the inputs recorded in the state. */
export type ContainerInputs = ReturnType<typeof containerArgs<string>>;

/**
 * The inputs of an agent's container. Known values are plain values instead of outputs, because every input of every
 * container is sent, compared and stored.
 *
 * @param network the network's name. Default: the name in the description. Passing an output of the network resource
 *   makes the container depend on the network.
 */
export function containerArgs<Network extends pulumi.Input<string> = string>(
  name: string,
  description: ContainerDescription,
  labels: Readonly<Record<string, string>>,
  network: Network | string = description.network.name,
) {
  const { command, droppedCapabilities, ports, workload, options = {} } = description;
  const { address } = description.network;
  const networks: { name: Network | string; ipv4Address?: string; aliases?: string[] }[] = [
    {
      name: network,
      ...(address !== undefined && { ipv4Address: address }),
      ...(workload && { aliases: [workload.group] }),
    },
    ...(description.otherNetworks ?? []).map((name) => ({ name })),
  ];
  return {
    name,
    image: description.image,
    ...programArgs(command.includes("") ? [memberProgram, "agent"] : [], command),
    ...commonArgs(description, workload?.user),
    volumes: description.mounts.map(({ volume, path, isReadOnly }) => ({
      volumeName: volume,
      containerPath: path,
      ...(isReadOnly && { readOnly: true }),
    })),
    labels: labelList(labels),
    readOnly: description.isRootReadOnly,
    tmpfs: { ...description.tmpfs },
    ...(droppedCapabilities.length > 0 && { capabilities: { drops: [...droppedCapabilities] } }),
    ...optionArgs(options),
    // The group gives any user access to the agent's files.
    ...(workload && {
      hostname: workload.hostname,
      groupAdds: [String(agentUser), ...(options.groupAdds ?? [])],
    }),
    restart: description.restartPolicy,
    networkMode: description.networkMode,
    ...(description.network.name !== hostNetwork && { networksAdvanced: networks }),
    ...(ports.length > 0 && { ports: ports.map(portArgs) }),
  } satisfies docker.ContainerArgs;
}

export function withMounts(volumes: ContainerInputs["volumes"], mounts: readonly Mount[]) {
  return [
    ...volumes,
    ...mounts.map(({ name, path }) => ({ volumeName: name, containerPath: path })),
  ];
}

/** @param user default: the image's. */
export function commonArgs(description: CommonDescription, user: string | undefined) {
  const { environment, memory, cpuQuota, stopGrace } = description;
  return {
    ...(environment.length > 0 && { envs: [...environment] }),
    ...(user !== undefined && { user }),
    securityOpts: [...description.securityOptions],
    ...(memory > 0 && { memory, memorySwap: description.memoryWithSwap }),
    // Not `cpus`: the provider reads back a different string than it was given, which shows up as a diff.
    ...(cpuQuota > 0 && { cpuPeriod: description.cpuPeriod, cpuQuota }),
    logDriver: description.logDriver,
    logOpts: { ...description.logOptions },
    stopTimeout: stopGrace,
    destroyGraceSeconds: stopGrace,
  };
}

export function optionArgs<Options extends ContainerOptions>({
  capabilities = {},
  ...options
}: Options) {
  // The provider crashes in the next preview if `capabilities` has no entry.
  return { ...options, ...(Object.values(capabilities).flat().length > 0 && { capabilities }) };
}

/**
 * The inputs of `containerOptions` that the provider must not compare in a container that is kept. It reads them back as the
 * engine has completed or rewritten them, and would replace the container in every `up`. A real change of the options
 * changes the container's spec.
 */
export function settledInputs(options: ContainerOptions = {}): string[] {
  const names = Object.keys(options);
  // The engine adds a security option for `privileged`, and for a namespace of the host.
  return names.length > 0 ? [...new Set([...names, "securityOpts"])] : [];
}

/**
 * The provider refuses an empty argument in `command`, and only when it creates the container. It accepts one in
 * `entrypoints`, so the arguments up to the last empty one go there. The engine does not keep the entrypoint `[""]`,
 * which would show up as a diff, so then all arguments go there.
 *
 * @param entrypoint empty for the image's, which needs a command without an empty argument.
 * @param command empty for the image's.
 */
export function programArgs(
  entrypoint: readonly string[],
  command: readonly string[],
): { entrypoints?: string[]; command?: string[] } {
  if (isResetEntrypoint(entrypoint) && command.length > 0) return { entrypoints: [...command] };
  const moved = command.lastIndexOf("") + 1;
  const entrypoints = [...entrypoint, ...command.slice(0, moved)];
  return {
    ...(entrypoints.length > 0 && { entrypoints }),
    ...(moved < command.length && { command: command.slice(moved) }),
  };
}
