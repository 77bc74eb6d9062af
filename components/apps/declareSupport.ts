/** Declares the apps' support containers from the plan. Each function returns undefined if no container is needed. */
import * as pulumi from "@pulumi/pulumi";
import { portProxyLabels } from "../../lib/apps/balancer/image.ts";
import { portProxyName, proxiedPorts } from "../../lib/apps/balancer/ports.ts";
import type { GroupApp } from "../../lib/apps/plan/groupApps.ts";
import { planSupportImage } from "../../lib/apps/plan/images.ts";
import { hasGroupAlias } from "../../lib/apps/plan/instanceSpec.ts";
import { assignAddressesFromEnd } from "../../lib/cluster/plan/members.ts";
import { engineSocket } from "../../lib/docker/socket.ts";
import {
  perEngineName,
  proxyId,
  proxyImage,
  schedulerId,
  serviceName,
} from "../../lib/naming/names.ts";
import { balancerGroup } from "../../lib/settings/apps/groups.ts";
import type { StackEngine, StackEngines } from "../cluster/engines.ts";
import type { Images } from "../cluster/images.ts";
import { optionsAfter } from "../planning/model/stackPlan.ts";
import { GroupProxies, type GroupProxiesArgs } from "./groupProxies.ts";
import type { AppsPlan } from "./layer.ts";
import { PortProxies } from "./portProxies.ts";
import { Scheduler, type SchedulerArgs } from "./scheduler.ts";
import { planSupportContainer } from "./supportContainer.ts";

export function networkOf({ app }: GroupApp, [{ network }]: StackEngines): pulumi.Input<string> {
  return app.network === undefined
    ? network.networkName
    : pulumi.interpolate`${network.networkName}-${app.network}`;
}

/** The images of proxies and of the scheduler wait for the Serf image, since only BuildKit shares a step that is still running. */
export function declareGroupProxies(
  plan: AppsPlan,
  images: Images,
  engines: StackEngines,
  after: GroupProxiesArgs["after"],
): GroupProxies | undefined {
  const { agents, apps, nameOf, recorded, settings } = plan;
  const wanted = apps
    .filter((groupApp) => !hasGroupAlias(plan, groupApp))
    .flatMap((groupApp) =>
      enginesWith([groupApp], engines).flatMap((engine) =>
        namesOfGroup(groupApp).map(({ id, ...served }) => {
          const container = planSupportContainer(plan, perEngineName(engine, id), engine);
          return { groupApp, container, ...served };
        }),
      ),
    );
  if (wanted.length === 0) return undefined;
  // Docker allows no fixed addresses on the networks of apps, whose subnets it has chosen itself.
  const onClusterNetwork = wanted.filter(({ groupApp }) => groupApp.app.network === undefined);
  const memberAddresses = [...agents.joiners, ...agents.hosts].map(
    ({ name, address }) => [name, address] as const,
  );
  const addresses = assignAddressesFromEnd(
    onClusterNetwork.map(({ container }) => container.name),
    settings.subnet,
    new Map([...memberAddresses, ...recorded.addresses]),
  );
  const proxies = wanted.map(({ groupApp, container, ...served }) => ({
    ...container,
    ...served,
    group: groupApp.group,
    network: networkOf(groupApp, engines),
    address: addresses.get(container.name),
  }));
  const args = {
    proxies,
    image: planSupportImage(plan, proxyImage, "proxy"),
    imageName: nameOf(`${proxyImage}-image`),
    checkName: nameOf("proxy-check"),
    after,
    maxUnavailable: settings.maxUnavailable,
  };
  return new GroupProxies(nameOf("proxies"), args, optionsAfter(plan, images.main));
}

/**
 * Each name has a proxy of its own, since Docker cannot change the names of a running container. So a new alias interrupts
 * nothing, and one that is removed works until Pulumi deletes its proxy, which is after a successful release. A proxy is
 * called after the name, which thus keeps its address when it becomes the alias of a renamed group.
 */
function namesOfGroup({ group, app: { aliases, network, ports } }: GroupApp) {
  // Otherwise the alias `a.b` would have the ID of the name `a` on the network `b`.
  const idOf = (name: string) => proxyId(name.includes(".") ? `${name}_` : name, network);
  return [
    { id: idOf(group), alias: undefined, ports },
    ...aliases.map((alias) => ({ id: idOf(alias), alias, ports: [] })),
  ];
}

/** @param formed completes when the balancers exist. Until then a single balancer may still publish the ports. */
export function declarePortProxies(
  plan: AppsPlan,
  images: Images,
  [engine]: StackEngines,
  formed: pulumi.Resource,
): PortProxies | undefined {
  const { balancer, names, nameOf } = plan;
  const ports = balancer ? proxiedPorts(balancer.settings, balancer.apps) : [];
  if (balancer === undefined || ports.length === 0) return undefined;
  const args = {
    proxies: ports.map((port) => ({
      ...planSupportContainer(plan, portProxyName(balancerGroup, port), engine),
      labels: { ...plan.labels, ...portProxyLabels() },
      port,
    })),
    address: balancer.settings.address,
    balancers: serviceName(names.prefix, balancerGroup),
    image: images.all.find(({ ref }) => ref === balancer.image.ref)!.id,
    dataVolume: names.volumes.data,
    network: engine.network.networkName,
  };
  return new PortProxies(nameOf("balancer-ports"), args, optionsAfter(plan, formed));
}

/** @param jobResources the scheduler stops before these are removed. */
export function declareScheduler(
  plan: AppsPlan,
  images: Images,
  jobs: readonly GroupApp[],
  engines: StackEngines,
  jobResources: readonly pulumi.Resource[],
): Scheduler | undefined {
  const startsAfterPowerLoss = plan.settings.startAfterPowerLoss;
  const used = startsAfterPowerLoss ? engines : enginesWith(jobs, engines);
  if (used.length === 0) return undefined;
  const args: SchedulerArgs = {
    containers: used.map((engine) =>
      planSupportContainer(plan, perEngineName(engine, schedulerId), engine),
    ),
    image: planSupportImage(plan, schedulerId, "scheduler"),
    startsAfterPowerLoss,
    // Only the Docker engine knows the path of its socket.
    findSocket: plan.generations.isOffline ? undefined : engineSocket,
  };
  return new Scheduler(
    plan.nameOf(schedulerId),
    args,
    optionsAfter(plan, images.main, ...jobResources),
  );
}

function enginesWith(apps: readonly GroupApp[], engines: StackEngines): StackEngine[] {
  const instances = apps.flatMap(({ instances }) => instances);
  return engines.filter(({ name }) => instances.some(({ engine }) => engine === name));
}
