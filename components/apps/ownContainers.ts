/** The cluster's own containers beside the members: what starts the jobs, and what holds the ports of several balancers. */
import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { dataFolder, logging } from "../../lib/serf/config.ts";
import type { GroupApp } from "../../lib/cluster/plan/members.ts";
import { addressesOf, proxiedPorts, portProxyName, httpPort } from "../../lib/apps/balancer/ports.ts";
import {
  schedulerRole,
  generationLabel,
  groupLabel,
  jobRole,
  labelList,
  portRole,
  roleLabel,
} from "../../lib/naming/labels.ts";
import { nameOn, serviceName } from "../../lib/naming/names.ts";
import { orUnknown } from "../../lib/naming/resourceTypes.ts";
import { type ContainerLimits, cpuPeriod, cpuQuota } from "../../lib/cluster/containers/description.ts";
import { defaultSocket } from "../../lib/docker/host.ts";
import { onEngine } from "../../lib/docker/scope.ts";
import { engineSocket } from "../../lib/docker/socket.ts";
import { ownPath } from "../../lib/host/packageFolder.ts";
import { balancedApps, balancerGroup } from "../../lib/settings/groups.ts";
import type { StackEngine, StackEngines } from "../cluster/engines.ts";
import { after, type StackPlan } from "../stack/plan.ts";
import { declareAppImages } from "./appImages.ts";

/** The rights that none of them needs are taken away. */
export function ownArgs(
  { labels, generations }: StackPlan,
  name: string,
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
  };
}

/**
 * Builds an image from one of this project's folders with a Go program.
 *
 * @returns its ID on an engine, by the engine's name.
 */
export function declareOwnImage(
  plan: StackPlan,
  name: string,
  context: string,
  engines: readonly StackEngine[],
  parent: pulumi.Resource,
): (engine: string | undefined) => pulumi.Output<string> {
  const builderImage = plan.settings.builderImage ?? plan.fallbacks.builderImage;
  const source = {
    group: name,
    app: { image: undefined, build: { context, args: {} } },
    buildArgs: builderImage === undefined ? {} : { BUILDER_IMAGE: builderImage },
  };
  return declareAppImages(plan.nameOf(`${name}-image`), plan, source, engines, parent).idOn;
}

/**
 * Declares on each engine that has jobs, or on all, what starts these at their time, and what the engine has left
 * behind; the folder `clock` has its program. It finds them by their labels, so that no job changes it.
 *
 * @param declared the jobs' resources: a clock ends before they are removed.
 */
export function declareClock(
  plan: StackPlan,
  jobs: readonly GroupApp[],
  engines: StackEngines,
  declared: readonly pulumi.Resource[],
): pulumi.Resource {
  const { names, labels, settings, nameOf, generations } = plan;
  const options = after(plan, ...declared);
  const parent = new pulumi.ComponentResource("serf:cluster:Clock", nameOf("clock"), {}, options);
  const isEverywhere = settings.startAfterPowerLoss;
  const used = engines.filter(
    ({ named }) => isEverywhere || jobs.some(({ instances: [job] }) => job?.engine === named?.name),
  );
  const idOn = declareOwnImage(plan, "clock", ownPath("components/apps/images/scheduler"), used, parent);
  const own = Object.entries(labels).map((one) => one.join("="));
  const filters = {
    SERF_JOBS: { label: [...own, `${roleLabel}=${jobRole}`] },
    ...(isEverywhere && { SERF_STRANDED: { label: own, status: ["exited"] } }),
  };
  for (const { named, link } of used) {
    const socket = generations.isOffline ? undefined : onEngine(named, engineSocket);
    const source = pulumi.output(socket).apply((path) => path ?? defaultSocket);
    new docker.Container(
      nameOn(named, nameOf("clock")),
      {
        ...ownArgs(plan, nameOn(named, names.clock), schedulerRole, "clock", { memory: 64, cpus: 0.5 }),
        image: idOn(named?.name),
        envs: Object.entries(filters).map(([name, filter]) =>
          orUnknown(`${name}=${JSON.stringify(filter)}`),
        ),
        mounts: [{ type: "bind", source, target: defaultSocket, readOnly: true }],
        networkMode: "none",
      },
      {
        parent,
        provider: link.providers.docker,
        deleteBeforeReplace: true,
        // Only the engine can say where its socket is.
        ignoreChanges: generations.isOffline ? ["mounts"] : [],
      },
    );
  }
  return parent;
}

/**
 * Declares a container for each port of several balancers, which holds it while these are replaced; `components/apps/images/balancer/port.cfg`
 * says how. What is declared depends on the port and its address alone, so that nothing else interrupts its
 * connections.
 *
 * @param formed what is there when the balancers are: one that was alone has had the ports until then.
 */
export function declareHeldPorts(
  plan: StackPlan,
  image: pulumi.Input<string> | undefined,
  network: pulumi.Input<string>,
  formed: pulumi.Resource,
): pulumi.Resource[] {
  const { engine, generations, names, nameOf, settings } = plan;
  const { balancer, groups } = settings;
  const ports = balancer ? proxiedPorts(balancer, balancedApps(groups)) : [];
  if (ports.length === 0) return [];
  const type = "serf:cluster:HeldPorts";
  const options = after(plan, formed);
  const parent = new pulumi.ComponentResource(type, nameOf("balancer-ports"), {}, options);
  const balancers = serviceName(names.prefix, balancerGroup);
  for (const port of ports) {
    const name = portProxyName(balancers, port);
    new docker.Container(
      nameOf(`balancer-port-${port}`),
      {
        // An idle one takes 30 MiB.
        ...ownArgs(plan, name, portRole, balancerGroup, { memory: 512, cpus: 2 }),
        image: image!,
        entrypoints: ["haproxy"],
        command: ["-db", "-f", "/etc/port.cfg"],
        envs: [`BALANCER=${balancers}`, `PORT=${port}`],
        volumes: [{ volumeName: names.volumes.data, containerPath: dataFolder, readOnly: true }],
        ports: addressesOf(balancer!.address).map((ip) => ({
          internal: httpPort,
          external: port,
          ip,
          protocol: "tcp",
        })),
        networkMode: "bridge",
        networksAdvanced: [{ name: network }],
      },
      {
        parent,
        provider: engine.providers.docker,
        deleteBeforeReplace: true,
        // A newer image is no reason to interrupt it.
        ignoreChanges: generations.runs(name) ? ["image"] : [],
      },
    );
  }
  return [parent];
}
