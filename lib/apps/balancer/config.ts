/**
 * HAProxy's configuration for a cluster's apps. The Go program in `docker/balancer` adds the servers.
 */
import type { SubnetPlan } from "../../docker/subnet.ts";
import type { BalancedApp } from "../../settings/apps/balancedApps.ts";
import { type Balancer, type BalancerTls, dockerHostProxy } from "../../settings/apps/balancer.ts";
import {
  challengePort,
  httpPort,
  httpsPort,
  statsPort,
  tcpPorts,
} from "../../settings/apps/ports.ts";
import {
  certifiedHosts,
  httpRoutes,
  isWildcard,
  withoutSlash,
} from "../../settings/apps/routes.ts";
import { privateFolder } from "../../serf/config.ts";
import {
  backend,
  ownLines,
  haproxyString,
  resolvers,
  section,
  trackedServers,
} from "./backends.ts";
import { binds } from "./ports.ts";

/** The file that the balancer reads. Its custom lines may have passwords, so no other member gets it. */
export const balancerConfigFile = "haproxy.json";

/** The file in the same folder with the certificates and the private key for HTTPS. */
export const certificateFile = "balancer.pem";

/** Where the balancer stores ACME certificates; see `docker/balancer/certificates.go`. */
export const certificateFolder = "/var/lib/certificates";

/** Where the balancer puts the certificates for HAProxy, and the list of hosts that have none yet. */
const [servedFolder, pendingFile] = ["/tmp/served", "/tmp/pending"];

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

// Group names have no underscore, so frontend names differ from all backend names, as HAProxy 3.3 requires.

function httpFrontend(balancer: Balancer, apps: readonly BalancedApp[], folder: string): string {
  const { tls, maintenance, accessLog = false } = balancer;
  const customLines = ownLines(balancer).lines;
  const usesAcme = tls?.authority !== undefined;
  const challenge = usesAcme ? [`use_backend acme_challenge if ${isChallenge}`] : [];
  // HAProxy warns about `http-request` rules that follow `use_backend` rules.
  const hasCustomRouting = customLines.some((line) => line.startsWith("use_backend"));
  const rules = [
    ...forwardingRules(balancer, apps),
    ...(hasCustomRouting ? [...challenge, ...customLines] : [...customLines, ...challenge]),
    ...routes(apps),
  ];
  return section("frontend http_in", [
    ...binds(balancer, httpPort, balancer.port),
    ...(tls ? httpsBinds(balancer, tls, folder) : []),
    accessLog && "log stdout format raw local0",
    accessLog && "option httplog",
    // ACME challenges skip the `http-request` rules that follow.
    usesAcme && `http-request allow if ${isChallenge}`,
    maintenance &&
      `http-request return status 503 content-type text/html hdr Retry-After 60 string ${haproxyString(maintenancePage)}`,
    ...(maintenance ? challenge : rules),
  ]);
}

/** Matches the ACME HTTP-01 challenge, which verifies that a host name points here. */
const isChallenge = "{ path_beg /.well-known/acme-challenge/ }";

function httpsBinds(
  balancer: Balancer,
  { port, certificate, authority }: BalancerTls,
  folder: string,
): string[] {
  // Until a certificate is issued, HAProxy starts only with `strict-sni`, which rejects clients for unknown names.
  const certificateOption =
    certificate === undefined ? "strict-sni" : `crt ${folder}/${certificateFile}`;
  const issued = authority === undefined ? "" : ` crt ${servedFolder}`;
  return binds(balancer, httpsPort, port).map(
    (bind) => `${bind} ssl ${certificateOption}${issued} alpn h2,http/1.1`,
  );
}

const maintenancePage =
  '<!doctype html><html lang="en"><title>Maintenance</title><h1>Under maintenance</h1><p>Please try again later.</p></html>';

/** The rules that set the X-Forwarded headers, and the redirect to HTTPS if it is enabled. */
function forwardingRules(
  { tls, trustedProxies }: Balancer,
  apps: readonly BalancedApp[],
): string[] {
  const isTrusted = trustedProxies.length > 0 && `{ src ${trustedProxies.join(" ")} }`;
  const unlessTrusted = isTrusted ? ` unless ${isTrusted}` : "";
  const unlessForwarded = (header: string) =>
    isTrusted ? ` unless ${isTrusted} { req.hdr(${header}) -m found }` : "";
  const lines = [
    "# What a client itself says of its origin cannot be trusted.",
    `http-request del-header X-Forwarded- -m beg${unlessTrusted}`,
    `http-request del-header Forwarded${unlessTrusted}`,
    `http-request del-header X-Real-IP${unlessTrusted}`,
    `http-request set-header X-Forwarded-For %[src]${unlessForwarded("X-Forwarded-For")}`,
    `http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]${unlessForwarded("X-Forwarded-Proto")}`,
  ];
  if (!tls?.redirect) return lines;
  const except = ["{ req.hdr(X-Forwarded-Proto) -i https }"];
  // Hosts without a certificate stay on HTTP.
  if (tls.certificate === undefined) {
    lines.push(...certifiedHosts(apps).map((host) => `acl certified ${isHost(host)}`));
    except.push("!certified");
  }
  if (tls.authority) except.push(`{ req.hdr(host),host_only -i -f ${pendingFile} }`);
  const redirectTarget = `https://%[req.hdr(host),host_only]${tls.port === 443 ? "" : `:${tls.port}`}`;
  lines.push(
    `http-request redirect code 308 prefix ${redirectTarget} unless ${except.join(" || ")}`,
  );
  return lines;
}

function isHost(host: string): string {
  return `req.hdr(host),host_only -i ${isWildcard(host) ? `-m end ${haproxyString(host.slice(1))}` : haproxyString(host)}`;
}

/** The rules that route a request to an app. */
function routes(apps: readonly BalancedApp[]): string[] {
  const lines: string[] = [];
  let defaultBackend = "no_app";
  for (const { name, app, host } of httpRoutes(apps)) {
    const conditions: string[] = [];
    if (host !== undefined) {
      lines.push(`acl host_${name} ${isHost(host)}`);
      conditions.push(`host_${name}`);
    }
    if (app.path !== undefined) {
      const path = withoutSlash(app.path);
      lines.push(`acl path_${name} path ${haproxyString(path || "/")}`);
      lines.push(`acl path_${name} path_beg ${haproxyString(`${path}/`)}`);
      conditions.push(`path_${name}`);
    }
    if (conditions.length === 0) defaultBackend = app.group;
    else lines.push(`use_backend ${app.group} if ${conditions.join(" ")}`);
  }
  return [...lines, `default_backend ${defaultBackend}`];
}

/**
 * Docker publishes the stats port on the host's loopback. Apps could reach it on the cluster's network, so they are
 * rejected.
 */
function statsFrontend(
  { cidr, gateway }: Pick<SubnetPlan, "cidr" | "gateway">,
  apps: readonly BalancedApp[],
): string {
  return section("frontend stats_in", [
    `bind :${statsPort}`,
    `tcp-request connection reject if { src ${cidr} } !{ src ${gateway} }`,
    apps.some(({ network }) => network) && `tcp-request connection reject if !{ dst ${cidr} }`,
    "http-request use-service prometheus-exporter if { path /metrics }",
    "stats enable",
    "stats uri /",
    "stats refresh 5s",
  ]);
}

interface TcpFrontendPort {
  readonly group: string;
  /** The host port. */
  readonly port: number;
  /** The container port. */
  readonly internal: number;
}

function tcpFrontend(balancer: Balancer, { group, port, internal }: TcpFrontendPort): string {
  return section(`frontend ${group}_tcp`, [
    "mode tcp",
    ...binds(balancer, internal, port),
    balancer.maintenance && "tcp-request connection reject",
    `default_backend ${group}`,
  ]);
}
