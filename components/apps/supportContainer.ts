/** The containers that support the apps: the scheduler, the group proxies and the port proxies. */
import { type PortArgs, recordedPortsOf } from "../../lib/cluster/containers/ports.ts";
import { type ContainerLimits, cpuPeriod, cpuQuota } from "../../lib/docker/limits.ts";
import {
  generationLabel,
  groupLabel,
  labelList,
  type Labels,
  roleLabel,
} from "../../lib/naming/labels.ts";
import { logging } from "../../lib/serf/config.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import type { ImageEngine } from "../cluster/pulledImage.ts";

export interface SupportContainer {
  /** The Pulumi resource name. */
  readonly resource: string;
  /** The container's name. */
  readonly name: string;
  readonly engine: ImageEngine;
  /** The stack's labels. */
  readonly labels: Labels;
  /** A new generation recreates the container. */
  readonly generation: string;
  readonly isRunning: boolean;
  /** Its ports in the state. */
  readonly recordedPorts: readonly PortArgs[];
}

export function planSupportContainer(
  { nameOf, names, labels, generations }: StackPlan,
  id: string,
  engine: ImageEngine,
): SupportContainer {
  const name = `${names.prefix}-${id}`;
  const generation = generations.ofContainer(name);
  return {
    resource: nameOf(id),
    name,
    engine,
    labels,
    generation,
    isRunning: generations.runs(name),
    recordedPorts: recordedPortsOf(generations, name),
  };
}

/** The arguments shared by all support containers. They drop all privileges. */
export function supportArgs(
  { name, labels, generation }: SupportContainer,
  role: string,
  group: string,
  limits: ContainerLimits,
) {
  return {
    name,
    labels: labelList({
      ...labels,
      [roleLabel]: role,
      [groupLabel]: group,
      [generationLabel]: generation,
    }),
    readOnly: true,
    capabilities: { drops: ["ALL"] },
    securityOpts: ["no-new-privileges=true"],
    memory: limits.memory,
    memorySwap: limits.memory,
    cpuPeriod,
    cpuQuota: cpuQuota(limits),
    logDriver: logging.driver,
    logOpts: { ...logging.options },
    restart: "always",
  };
}
