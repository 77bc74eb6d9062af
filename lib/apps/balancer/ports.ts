/** Which container publishes which of the balancer's ports. */
import type { BalancedApp } from "../../settings/apps/balancedApps.ts";
import type { Balancer } from "../../settings/apps/balancer.ts";
import { firstTcpPort, statsPort, tcpPorts, wantedPorts } from "../../settings/apps/ports.ts";
import type { PublishedPort } from "../../settings/program/publishedPorts.ts";

/**
 * Keeps each app's container port stable. A new container runs the previous configuration until the release, so a
 * reassigned port would lead to another app's data.
 *
 * @param published the container ports, by host port.
 */
export function keepTcpPorts(
  apps: readonly BalancedApp[],
  published: ReadonlyMap<number, number>,
): BalancedApp[] {
  const previousPorts = new Map(
    [...published].filter(([, containerPort]) => containerPort >= firstTcpPort),
  );
  const taken = new Set(previousPorts.values());
  let free = firstTcpPort;
  const nextFreePort = () => {
    while (taken.has(free)) free++;
    return free++;
  };
  const kept = new Map(
    tcpPorts(apps).flatMap(({ port, internal }) => {
      const containerPort = previousPorts.get(port) ?? nextFreePort();
      return containerPort === internal ? [] : [[port, containerPort]];
    }),
  );
  return apps.map((app) => {
    const tcpInside = app.tcp === undefined ? undefined : kept.get(app.tcp);
    return tcpInside === undefined ? app : { ...app, tcpInside };
  });
}

/**
 * The ports that a balancer's container publishes. With several balancers, each publishes only its stats port.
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
      addressesOf(address).map((address) => ({ protocol: "tcp", internal, address, port })),
    );
}

/** The addresses on which to publish a port. For Docker, `::` covers only IPv6. */
export function addressesOf(address: string): string[] {
  return address === "::" ? ["0.0.0.0", "::"] : [address];
}

/** The ports that port proxies publish for several balancers; see `docker/balancer/port.cfg`. */
export function proxiedPorts(balancer: Balancer, apps: readonly BalancedApp[]): number[] {
  if (balancer.count === undefined) return [];
  return wantedPorts(balancer, apps).flatMap(({ port, internal }) =>
    internal === statsPort ? [] : [port],
  );
}

/**
 * The container name of a port proxy.
 *
 * @param balancers the name prefix of the balancers.
 */
export function portProxyName(balancers: string, port: number): string {
  return `${balancers}-port-${port}`;
}

/** The `bind` lines for a port: the container port, and the port proxy's socket if there is a port proxy. */
export function binds({ count }: Balancer, internal: number, port: number): string[] {
  const proxyBind = `bind "unix@\${SERF_DATA}/sockets/${port}" accept-proxy`;
  return [`bind :${internal}`, ...(count === undefined ? [] : [proxyBind])];
}
