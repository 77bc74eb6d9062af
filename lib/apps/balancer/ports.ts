/** Which container publishes which of the balancer's ports. */
import type { PublishedPort } from "../../cluster/containers/description.ts";
import type { BalancedApp } from "../../settings/apps/balancedApps.ts";
import type { Balancer } from "../../settings/apps/balancer.ts";
import { firstTcpPort, statsPort, tcpPorts, wantedPorts } from "../../settings/apps/ports.ts";

/**
 * Leaves each app its port in the container. A new container has the former configuration until the release: a port that
 * means another app there would lead to that one's data.
 *
 * @param published the container's ports, by those of the host.
 */
export function keepTcpPorts(
  apps: readonly BalancedApp[],
  published: ReadonlyMap<number, number>,
): BalancedApp[] {
  const former = new Map([...published].filter(([, inside]) => inside >= firstTcpPort));
  const taken = new Set(former.values());
  let free = firstTcpPort;
  const next = () => {
    while (taken.has(free)) free++;
    return free++;
  };
  const kept = new Map(
    tcpPorts(apps).flatMap(({ port, internal }) => {
      const inside = former.get(port) ?? next();
      return inside === internal ? [] : [[port, inside]];
    }),
  );
  return apps.map((app) => {
    const tcpInside = app.tcp === undefined ? undefined : kept.get(app.tcp);
    return tcpInside === undefined ? app : { ...app, tcpInside };
  });
}

/**
 * The ports that a balancer's container publishes. One of several has only its statistics.
 *
 * @param index counts the balancers, from 0.
 */
export function balancerPorts(
  balancer: Balancer,
  apps: readonly BalancedApp[],
  index = 0,
): PublishedPort[] {
  const { count, stats = 0 } = balancer;
  return wantedPorts(balancer, apps)
    .filter(
      ({ port, internal }) =>
        count === undefined || (internal === statsPort && port === stats + index),
    )
    .flatMap(({ address, port, internal }) =>
      addressesOf(address).map((one) => ({ protocol: "tcp", internal, address: one, port })),
    );
}

/** Where Docker publishes a port: it takes `::` for all IPv6 addresses alone. */
export function addressesOf(address: string): string[] {
  return address === "::" ? ["0.0.0.0", "::"] : [address];
}

/** The ports that containers of their own hold for several balancers; `components/apps/images/balancer/port.cfg` says how. */
export function proxiedPorts(balancer: Balancer, apps: readonly BalancedApp[]): number[] {
  if (balancer.count === undefined) return [];
  return wantedPorts(balancer, apps).flatMap(({ port, internal }) =>
    internal === statsPort ? [] : [port],
  );
}

/**
 * The name of the container that holds a port.
 *
 * @param balancers with what the names of the balancers begin.
 */
export function portProxyName(balancers: string, port: number): string {
  return `${balancers}-port-${port}`;
}

/** Where HAProxy takes the connections of a port: at one in its container, and of one that is held also from its holder. */
export function binds({ count }: Balancer, internal: number, port: number): string[] {
  const held = `bind "unix@\${SERF_DATA}/sockets/${port}" accept-proxy`;
  return [`bind :${internal}`, ...(count === undefined ? [] : [held])];
}
