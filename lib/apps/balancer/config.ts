/** HAProxy's configuration for a cluster's apps. The program in the folder `balancer` adds the servers. */
import type { SubnetPlan } from "../../docker/subnet.ts";
import { configFolder } from "../../serf/config.ts";
import type { BalancedApp } from "../../settings/apps/balancedApps.ts";
import type { Balancer, BalancerTls } from "../../settings/apps/balancer.ts";
import {
  challengePort,
  httpPort,
  httpsPort,
  statsPort,
  statusPort,
  tcpPorts,
} from "../../settings/apps/ports.ts";
import {
  certifiedHosts,
  httpRoutes,
  isWildcard,
  withoutSlash,
} from "../../settings/apps/routes.ts";
import {
  backend,
  checkOptions,
  isFollowed,
  ownLines,
  quoted,
  resolvers,
  section,
  serverOptions,
} from "./backends.ts";
import { binds } from "./ports.ts";

/** The file in the agents' configuration folder that the balancer reads. */
export const balancerConfigFile = "haproxy.json";

/** The file in the same folder with the certificates and the private key for HTTPS. */
export const certificateFile = "balancer.pem";

/** Where the program in the folder `balancer` keeps what an ACME server issues; see `certificates.go` there. */
export const certificateFolder = "/var/lib/certificates";

/** Where it puts the certificates for HAProxy, and the list of hosts that have none yet. */
const [servedFolder, pendingFile] = ["/tmp/served", "/tmp/pending"];

/**
 * The content of {@link balancerConfigFile}.
 *
 * @param subnet of the cluster's network, on which the apps are.
 */
export function balancerConfig(
  balancer: Balancer,
  apps: readonly BalancedApp[],
  subnet: Pick<SubnetPlan, "cidr" | "gateway">,
): string {
  const authority = balancer.tls?.authority;
  const notFound = "No app is configured for this host and path.";
  const ownSections = [balancer, ...apps].flatMap((owner) => ownLines(owner).others);
  const config = [
    general(balancer),
    httpFrontend(balancer, apps),
    ...(balancer.stats === undefined ? [] : [statsFrontend(subnet, apps)]),
    ...tcpPorts(apps).map((one) => tcpFrontend(balancer, one)),
    ...(apps.some(({ instances = [] }) => instances.length > 0) ? [resolvers] : []),
    ...apps.map((app) => backend(app, authority && pendingFile)),
    section("backend no_app", [
      `http-request return status 404 content-type text/plain string "${notFound}"`,
    ]),
    ...(authority
      ? [section("backend acme_challenge", [`server program 127.0.0.1:${challengePort}`])]
      : []),
    ...(ownSections.length > 0 ? [`${ownSections.join("\n")}\n`] : []),
  ].join("\n");
  const followed = apps.filter(isFollowed).map((app) => {
    const { group, hosts = [], guests = [] } = app;
    return [group, { options: checkOptions + serverOptions(app), hosts, guests }];
  });
  // An address alone is a range as well.
  const others = balancer.guestNetworks.map((one) => (one.includes("/") ? one : `${one}/32`));
  return JSON.stringify({
    config,
    networks: [subnet.cidr, ...others],
    apps: Object.fromEntries(followed) as object,
    ...(authority && { authority: { ...authority, hosts: certifiedHosts(apps) } }),
  });
}

/**
 * How many requests a client may have at once on one HTTP/2 connection; further ones wait in the browser. HAProxy gives a
 * connection a buffer for each, and one that uploads to a slow app fills them all: with 100, its default, 130 uploads took
 * more than the container's memory.
 */
const streams = 20;

/** More sockets than this no container may have. */
const mostSockets = 1_000_000;

function general({ maxConnections, answerTimeout, idleTimeout }: Balancer): string {
  // Beside that of the client each request needs a socket to its app. HAProxy has two for each of these.
  const sockets = Math.min((1 + streams) * maxConnections, mostSockets);
  return `\
global
    # How many sockets there may be, in pairs. The frontends have the setting maxConnections.
    maxconn ${Math.ceil(sockets / 2)}
    no strict-limits
    # Cookies and other headers of a request have to fit into one buffer, as with nginx, which takes 32 kB.
    tune.bufsize 32768
    tune.h2.max-concurrent-streams ${streams}
.if version_atleast(3.1)
    # Otherwise it has as many as for 100 requests.
    tune.h2.fe.rxbuf 64k
.endif
    # After a reload the old process goes on for the connections that it has, such as websockets, and so takes memory. After
    # two more reloads it ends.
    mworker-max-reloads 2
    hard-stop-after 24h
    # For \`lib/apps/servers.ts\` and \`deliver.ts\`. It answers also when all connections are taken.
    stats socket ipv4@127.0.0.1:${statusPort} level admin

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

// Names of groups have no underscore, so those of the frontends differ from all backends, as HAProxy 3.3 wants it.

function httpFrontend(balancer: Balancer, apps: readonly BalancedApp[]): string {
  const { tls, maintenance, accessLog = false } = balancer;
  const own = ownLines(balancer).lines;
  const isProving = tls?.authority !== undefined;
  const challenge = isProving ? [`use_backend acme_challenge if ${isChallenge}`] : [];
  // HAProxy warns of rules for requests that follow those for backends.
  const isSentFirst = own.some((line) => line.startsWith("use_backend"));
  const rules = [
    ...origin(balancer, apps),
    ...(isSentFirst ? [...challenge, ...own] : [...own, ...challenge]),
    ...routes(apps),
  ];
  return section("frontend http_in", [
    ...binds(balancer, httpPort, balancer.port),
    ...(tls ? bindsOfHttps(balancer, tls) : []),
    accessLog && "log stdout format raw local0",
    accessLog && "option httplog",
    // None of the rules for requests that follow counts for it.
    isProving && `http-request allow if ${isChallenge}`,
    maintenance &&
      `http-request return status 503 content-type text/html hdr Retry-After 60 string ${quoted(maintenancePage)}`,
    ...(maintenance ? challenge : rules),
  ]);
}

/** The request by which an ACME server finds out that a host name leads here. */
const isChallenge = "{ path_beg /.well-known/acme-challenge/ }";

function bindsOfHttps(balancer: Balancer, { port, certificate, authority }: BalancerTls): string[] {
  // Before any is issued HAProxy starts only if it may refuse clients that ask for another name.
  const own = certificate === undefined ? "strict-sni" : `crt ${configFolder}/${certificateFile}`;
  const issued = authority === undefined ? "" : ` crt ${servedFolder}`;
  return binds(balancer, httpsPort, port).map(
    (bind) => `${bind} ssl ${own}${issued} alpn h2,http/1.1`,
  );
}

const maintenancePage =
  '<!doctype html><html lang="en"><title>Maintenance</title><h1>Under maintenance</h1><p>Please try again later.</p></html>';

/** What tells the apps who has sent a request, and how; and what sends all clients to HTTPS, if that is wanted. */
function origin({ tls, trustedProxies }: Balancer, apps: readonly BalancedApp[]): string[] {
  const isTrusted = trustedProxies.length > 0 && `{ src ${trustedProxies.join(" ")} }`;
  const unlessTrusted = isTrusted ? ` unless ${isTrusted}` : "";
  const unlessTold = (header: string) =>
    isTrusted ? ` unless ${isTrusted} { req.hdr(${header}) -m found }` : "";
  const lines = [
    "# What a client itself says of its origin cannot be trusted.",
    `http-request del-header X-Forwarded- -m beg${unlessTrusted}`,
    `http-request del-header Forwarded${unlessTrusted}`,
    `http-request del-header X-Real-IP${unlessTrusted}`,
    `http-request set-header X-Forwarded-For %[src]${unlessTold("X-Forwarded-For")}`,
    `http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]${unlessTold("X-Forwarded-Proto")}`,
  ];
  if (!tls?.redirect) return lines;
  const except = ["{ req.hdr(X-Forwarded-Proto) -i https }"];
  // Those that have no certificate by then stay with HTTP.
  if (tls.certificate === undefined) {
    lines.push(...certifiedHosts(apps).map((host) => `acl certified ${isHost(host)}`));
    except.push("!certified");
  }
  if (tls.authority) except.push(`{ req.hdr(host),host_only -i -f ${pendingFile} }`);
  const place = `https://%[req.hdr(host),host_only]${tls.port === 443 ? "" : `:${tls.port}`}`;
  lines.push(`http-request redirect code 308 prefix ${place} unless ${except.join(" || ")}`);
  return lines;
}

function isHost(host: string): string {
  return `req.hdr(host),host_only -i ${isWildcard(host) ? `-m end ${quoted(host.slice(1))}` : quoted(host)}`;
}

/** What chooses the app of a request. */
function routes(apps: readonly BalancedApp[]): string[] {
  const lines: string[] = [];
  let others = "no_app";
  for (const { name, app, host } of httpRoutes(apps)) {
    const conditions: string[] = [];
    if (host !== undefined) {
      lines.push(`acl host_${name} ${isHost(host)}`);
      conditions.push(`host_${name}`);
    }
    if (app.path !== undefined) {
      const path = withoutSlash(app.path);
      lines.push(`acl path_${name} path ${quoted(path || "/")}`);
      lines.push(`acl path_${name} path_beg ${quoted(`${path}/`)}`);
      conditions.push(`path_${name}`);
    }
    if (conditions.length === 0) others = app.group;
    else lines.push(`use_backend ${app.group} if ${conditions.join(" ")}`);
  }
  return [...lines, `default_backend ${others}`];
}

/** Docker publishes its port on the host's loopback. The apps reach it on the cluster's network, and have no business there. */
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

function tcpFrontend(
  balancer: Balancer,
  { group, port, internal }: ReturnType<typeof tcpPorts>[number],
): string {
  return section(`frontend ${group}_tcp`, [
    "mode tcp",
    ...binds(balancer, internal, port),
    balancer.maintenance && "tcp-request connection reject",
    `default_backend ${group}`,
  ]);
}
