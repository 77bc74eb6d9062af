/** What the apps and the balancer add to the cluster. */
import type { ClusterExtension, GroupExtension } from "../../cluster/plan/extension.ts";
import { type Names, proxyId, serviceName } from "../../naming/names.ts";
import { hasInstances } from "../../settings/apps/app.ts";
import {
  type AppGroup,
  appNetworks,
  appTag,
  appTags,
  balancedApps,
  balancerGroup,
} from "../../settings/apps/groups.ts";
import type { Settings } from "../../settings/types.ts";
import { portProxyName, proxiedPorts } from "../balancer/ports.ts";
import type { BalancerPlan } from "./balancer.ts";
import { sharedHost } from "./services.ts";

export function planExtension(
  settings: Settings,
  names: Names,
  balancer: BalancerPlan | undefined,
): ClusterExtension {
  const groups = new Map<string, GroupExtension>(
    settings.groups.map((group) => {
      const port = group.app?.network === undefined ? group.app?.port : undefined;
      return [group.name, { tags: tagsOf(group, settings), port }];
    }),
  );
  if (balancer !== undefined) groups.set(balancerGroup, balancer.group);
  return {
    groups,
    images: balancer === undefined ? [] : [balancer.image],
    networks: appNetworks(settings.groups, names.network),
    containerNames: supportContainerNames(settings, names),
    hasPrograms: settings.groups.some(({ app }) => app !== undefined),
  };
}

/** In a Swarm nothing ties a member to one instance, so its tag names all instances of the group. */
function tagsOf(group: AppGroup, { swarm }: Settings): Record<string, string> {
  const { port, container } = group.app ?? {};
  const hasService = swarm === "services" && port !== undefined && container === undefined;
  return hasService ? { [appTag]: `${sharedHost(group.name)}:${port}` } : appTags(group);
}

/** The names of the scheduler, the group proxies and the port proxies on a single engine. */
function supportContainerNames(
  { groups, balancer }: Settings,
  { scheduler, prefix }: Names,
): string[] {
  const ports = balancer === undefined ? [] : proxiedPorts(balancer, balancedApps(groups));
  return [
    ...(groups.some(({ app }) => app?.schedule !== undefined) ? [scheduler] : []),
    ...groups
      .filter(({ count, app }) => count > 0 && app && hasInstances(app) && !app.schedule)
      .map(({ name, app }) => `${prefix}-${proxyId(name, app!.network)}`),
    ...ports.map((port) => portProxyName(serviceName(prefix, balancerGroup), port)),
  ];
}
