/** The containers that support the apps: the scheduler, the group proxies and the port proxies. */
import * as docker from "@pulumi/docker";
import type * as pulumi from "@pulumi/pulumi";
import {
  type PortArgs,
  recordedPortsOf,
  settledPorts,
} from "../../lib/cluster/containers/ports.ts";
import { type ContainerLimits, cpuPeriod, cpuQuota } from "../../lib/docker/limits.ts";
import { generationLabel, groupLabel, labelList, roleLabel } from "../../lib/naming/labels.ts";
import { logging } from "../../lib/serf/config.ts";
import type { ImageEngine } from "../cluster/pulledImage.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";

interface SupportContainerArgs extends Omit<docker.ContainerArgs, "labels" | "ports"> {
  readonly engine: ImageEngine;
  readonly role: string;
  readonly group: string;
  readonly limits: ContainerLimits;
  /** In addition to the stack's. Default: none. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Default: none. */
  readonly ports?: PortArgs[];
}

/**
 * Declares a container without any privileges, unless the arguments add one.
 *
 * @param id its name without the cluster's prefix.
 */
export function declareSupportContainer(
  plan: StackPlan,
  id: string,
  { engine, role, group, limits, labels, ports = [], ...args }: SupportContainerArgs,
  { ignoreChanges = [], ...opts }: pulumi.CustomResourceOptions,
): docker.Container {
  const { generations } = plan;
  const name = `${plan.names.prefix}-${id}`;
  return new docker.Container(
    plan.nameOf(id),
    {
      name,
      labels: labelList({
        ...plan.labels,
        ...labels,
        [roleLabel]: role,
        [groupLabel]: group,
        [generationLabel]: generations.ofContainer(name),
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
      ...(ports.length > 0 && { ports }),
      ...args,
    },
    {
      ...opts,
      provider: engine.link.providers.docker,
      deleteBeforeReplace: true,
      ignoreChanges: [...ignoreChanges, ...settledPorts(ports, recordedPortsOf(generations, name))],
    },
  );
}
