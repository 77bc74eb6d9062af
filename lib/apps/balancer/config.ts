/**
 * HAProxy's configuration for a cluster's apps. The Go program in `docker/balancer` adds the servers.
 */
import type { SubnetPlan } from "../../docker/subnet.ts";
import type { BalancedApp } from "../../settings/apps/balancedApps.ts";
import { type Balancer, dockerHostProxy } from "../../settings/apps/balancer.ts";
import { challengePort, tcpPorts } from "../../settings/apps/ports.ts";
import { certifiedHosts } from "../../settings/apps/routes.ts";
import { privateFolder } from "../../serf/config.ts";
import { backend, ownLines, resolvers, section, trackedServers } from "./backends.ts";
import { httpFrontend, pendingFile, statsFrontend, tcpFrontend } from "./frontends.ts";

/** The file that the balancer reads. Its custom lines may have passwords, so no other member gets it. */
export const balancerConfigFile = "haproxy.json";

/** Where the balancer stores ACME certificates; see `docker/balancer/certificates.go`. */
export const certificateFolder = "/var/lib/certificates";

/**
 * The content of {@link balancerConfigFile}.
 *
 * @param subnet of the cluster's network, on which the apps are.
 * @param folder where the balancer has its files.
 */
export function balancerConfig(
  balancer: Balancer,
  apps: readonly BalancedApp[],
  subnet: Pick<SubnetPlan, "cidr" | "gateway">,
  folder = privateFolder,
): string {
  const authority = balancer.tls?.authority;
  const notFound = "No app is configured for this host and path.";
  const custom = [balancer, ...apps].map(ownLines);
  const ownSections = custom.flatMap(({ others }) => others);
  const trustedProxies = balancer.trustedProxies.map((proxy) =>
    proxy === dockerHostProxy ? subnet.gateway : proxy,
  );
  const config = [
    globalSections(balancer),
    httpFrontend({ ...balancer, trustedProxies }, apps, folder),
    ...(balancer.stats === undefined ? [] : [statsFrontend(subnet, apps)]),
    ...tcpPorts(apps).map((tcpPort) => tcpFrontend(balancer, tcpPort)),
    ...(needsResolvers(custom.flatMap(({ lines, others }) => [...lines, ...others]))
      ? [resolvers]
      : []),
    ...apps.map((app) => backend(app, authority && pendingFile)),
    section("backend no_app", [
      `http-request return status 404 content-type text/plain string "${notFound}"`,
    ]),
    ...(authority
      ? [section("backend acme_challenge", [`server program 127.0.0.1:${challengePort}`])]
      : []),
    ...(ownSections.length > 0 ? [`${ownSections.join("\n")}\n`] : []),
  ].join("\n");
  // A single address is a /32 range.
  const guestRanges = balancer.guestNetworks.map((range) =>
    range.includes("/") ? range : `${range}/32`,
  );
  return JSON.stringify({
    config,
    networks: [subnet.cidr, ...guestRanges],
    apps: Object.fromEntries(apps.map((app) => [app.group, trackedServers(app)])),
    ...(authority && { authority: { ...authority, hosts: certifiedHosts(apps) } }),
    // A single balancer stops quickly instead, since the site is down until its successor runs.
    ...((balancer.count ?? 1) > 1 && { stopTimeout: stopTimeoutOf(apps) }),
  });
}

/** Whether custom lines use the resolvers `engine` without defining them. */
function needsResolvers(lines: readonly string[]): boolean {
  const mentions = lines.filter((line) => /\bresolvers\s+engine\s/.test(line));
  return mentions.length > 0 && !mentions.some((line) => line.startsWith("resolvers"));
}

/** The most seconds that one of several balancers waits for its requests when it stops. */
export const maxStopTimeout = 300;

function stopTimeoutOf(apps: readonly BalancedApp[]): number {
  const instances = apps.flatMap(({ isInternal, instances = [] }) => (isInternal ? [] : instances));
  const longest = Math.max(0, ...instances.map(({ stopTimeout = 0 }) => stopTimeout));
  return Math.min(longest, maxStopTimeout);
}

/**
 * How many requests a client may have at once on one HTTP/2 connection; further ones wait in the browser. HAProxy gives
 * a connection a buffer for each, and one that uploads to a slow app fills them all: with 100, its default, 130 uploads
 * took more than the container's memory.
 */
const maxStreams = 20;

/** The most sockets that a container may have. */
const maxSockets = 1_000_000;

function globalSections({ maxConnections, answerTimeout, idleTimeout }: Balancer): string {
  // Each request needs a socket to its app, in addition to the client's. HAProxy allows two sockets per `maxconn`.
  const sockets = Math.min((1 + maxStreams) * maxConnections, maxSockets);
  return `\
global
    # How many sockets there may be, in pairs. The frontends have the setting maxConnections.
    maxconn ${Math.ceil(sockets / 2)}
    no strict-limits
    # Cookies and other headers of a request have to fit into one buffer, as with nginx, which takes 32 kB.
    tune.bufsize 32768
    tune.h2.max-concurrent-streams ${maxStreams}
.if version_atleast(3.1)
    # Otherwise it has as many as for 100 requests.
    tune.h2.fe.rxbuf 64k
.endif
    # After a reload the old process goes on for the connections that it has, such as websockets, and so takes memory. After
    # two more reloads it ends.
    mworker-max-reloads 2
    hard-stop-after 24h

defaults
    mode http
    maxconn ${maxConnections}
    # Apps are on the cluster's own network, where a connection takes a millisecond, or a second if the app was too busy
    # for the first packet. One that takes longer than this is tried at another instance.
    timeout connect 2s
    # The settings answerTimeout and idleTimeout.
    timeout server ${answerTimeout}s
    timeout client ${answerTimeout}s
    timeout tunnel ${idleTimeout}s
    # A client that takes longer than this to send the head of a request holds a connection for nothing.
    timeout http-request 10s
    # Browsers ask again within seconds; a connection that is kept longer is one that others cannot have.
    timeout http-keep-alive 15s
    # A client that went away without closing its half must not hold a websocket for the whole of idleTimeout.
    timeout client-fin 10s
    # An app that needs longer than this for its check does not answer its users either.
    timeout check 2s
    # A request that did not reach an instance is sent to another one. Where the answer has failed only those requests are
    # repeated that can be, see disable-l7-retry below.
    retries 3
    option redispatch 1
    retry-on conn-failure empty-response junk-response
`;
}
