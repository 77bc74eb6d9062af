/** The part of HAProxy's configuration that accepts connections, and chooses an app for each request. */
import type { SubnetPlan } from "../../docker/subnet.ts";
import type { BalancedApp } from "../../settings/apps/balancedApps.ts";
import type { Balancer, BalancerTls } from "../../settings/apps/balancer.ts";
import { httpPort, httpsPort, statsPort, tcpPorts } from "../../settings/apps/ports.ts";
import {
  certifiedHosts,
  httpRoutes,
  isWildcard,
  withoutSlash,
} from "../../settings/apps/routes.ts";
import { ownLines, haproxyString, section } from "./backends.ts";
import { binds } from "./ports.ts";

/** The balancer's file with the certificates and the private key for HTTPS. */
export const certificateFile = "balancer.pem";

/** Where the balancer puts the certificates for HAProxy, and the list of hosts that have none yet. */
const servedFolder = "/tmp/served";
export const pendingFile = "/tmp/pending";

// Group names have no underscore, so frontend names differ from all backend names, as HAProxy 3.3 requires.

export function httpFrontend(
  balancer: Balancer,
  apps: readonly BalancedApp[],
  folder: string,
): string {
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

/** Reads {@link routes} back. Unless one of them is exclusive, only `internal` can have kept an app private. */
export function routesIn(config: string): {
  readonly routed: string[];
  readonly isExclusive: boolean;
} {
  const rules = [...config.matchAll(/^ *(?:use|default)_backend (\S+)/gm)];
  const hasDefault = !config.includes("default_backend no_app");
  const hasRootPath = config.includes(` path ${haproxyString("/")}\n`);
  return {
    routed: rules.map(([, group]) => group!),
    isExclusive: hasDefault || hasRootPath || config.includes("acl host_"),
  };
}

/**
 * Docker publishes the stats port on the host's loopback. Apps could reach it on the cluster's network, so they are
 * rejected.
 */
export function statsFrontend(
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

export function tcpFrontend(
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
