/** The balancer's ports on the host, and in its container, where no process may use those below 1024. */
import type { BalancedApp } from "./balancedApps.ts";
import type { Balancer } from "./balancer.ts";

export const httpPort = 8080;
export const httpsPort = 8443;
export const statsPort = 8404;
/** The port on which `docker/balancer` answers ACME challenges; only HAProxy reaches it. */
export const challengePort = 8406;

/** The first port in the container for TCP connections of apps. */
export const firstTcpPort = 9000;

/** The ports of the apps that get TCP connections, in the order of the host's ports. */
export function tcpPorts(apps: readonly BalancedApp[]) {
  return apps
    .flatMap(({ group, tcp: port, tcpInside }) =>
      port === undefined ? [] : [{ group, port, tcpInside }],
    )
    .sort((a, b) => a.port - b.port)
    .map(({ group, port, tcpInside }, index) => ({
      group,
      port,
      internal: tcpInside ?? firstTcpPort + index,
    }));
}

/** The host ports that the balancer publishes, each with its setting and its container port. */
export function wantedPorts(
  { address, port, tls, stats, count = 1 }: Balancer,
  apps: readonly BalancedApp[],
) {
  const wanted = [{ setting: "balancer.port", address, port, internal: httpPort }];
  if (tls) {
    wanted.push({ setting: "balancer.tls.port", address, port: tls.port, internal: httpsPort });
  }
  for (let index = 0; stats !== undefined && index < count; index++) {
    // The statistics have no authentication, so they are published only on loopback.
    const binding = { address: "127.0.0.1", port: stats + index, internal: statsPort };
    wanted.push({ setting: "balancer.stats", ...binding });
  }
  for (const { group, ...ports } of tcpPorts(apps)) {
    wanted.push({ setting: `groups.${group}.app.tcp`, address, ...ports });
  }
  return wanted;
}

/** The usual ports of protocols other than plain HTTP. */
export const nonHttpPorts: readonly number[] = [
  21, 22, 25, 53, 110, 143, 389, 443, 465, 587, 636, 993, 995, 1025, 1433, 1883, 2181, 2222, 3306,
  4222, 5432, 5671, 5672, 6379, 8443, 8883, 9092, 9229, 9443, 11_211, 25_565, 27_017, 50_051,
];
