/** Plans the group proxies: one for each name of a group, on each engine that has instances of the group. */
import { assignAddressesFromEnd } from "../../cluster/plan/members.ts";
import type { RecordedState } from "../../cluster/state/recorded.ts";
import { perEngineName, proxyId } from "../../naming/names.ts";
import type { AppContext } from "./context.ts";
import { enginesWith, type GroupApp } from "./groupApps.ts";
import { hasGroupAlias } from "./instanceSpec.ts";

export interface PlannedProxy extends Pick<GroupApp, "group" | "app"> {
  /** The container's name without the cluster's prefix. */
  readonly id: string;
  readonly engine: string | undefined;
  /** Undefined for the proxy that has the group's own name. */
  readonly alias: string | undefined;
  /** Default: Docker chooses it. */
  readonly address?: string | undefined;
}

/**
 * Each name has a proxy of its own, since Docker cannot change the names of a running container. So a new alias interrupts
 * nothing, and one that is removed works until Pulumi deletes its proxy, which is after a successful release. A proxy is
 * called after the name, which thus keeps its address when it becomes the alias of a renamed group.
 */
export function planProxies(context: AppContext, recorded: RecordedState): PlannedProxy[] {
  const { agents, apps, engines, names, settings } = context;
  const proxiesOf = (groupApp: GroupApp) =>
    enginesWith([groupApp], engines).flatMap((engine) => {
      const { group, app } = groupApp;
      return [undefined, ...app.aliases].map((alias): PlannedProxy => {
        // Otherwise the alias `a.b` would have the ID of the name `a` on the network `b`.
        const name = alias?.includes(".") ? `${alias}_` : (alias ?? group);
        const id = perEngineName(engine, proxyId(name, app.network));
        return { id, group, app, engine: engine.name, alias };
      });
    });
  const proxies = apps.filter((app) => !hasGroupAlias(context, app)).flatMap(proxiesOf);
  const containerName = ({ id }: PlannedProxy) => `${names.prefix}-${id}`;
  const members = [...agents.joiners, ...agents.hosts];
  const addresses = assignAddressesFromEnd(
    // Docker allows no fixed addresses on the networks of apps, whose subnets it has chosen itself.
    proxies.filter(({ app }) => app.network === undefined).map(containerName),
    settings.subnet,
    new Map([
      ...members.map(({ name, address }) => [name, address] as const),
      ...recorded.addresses,
    ]),
  );
  return proxies.map((proxy) => ({ ...proxy, address: addresses.get(containerName(proxy)) }));
}
