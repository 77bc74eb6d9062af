/** The `balancer` setting. `lib/apps/balancer/config.ts` generates HAProxy's configuration from it. */
import { X509Certificate } from "node:crypto";
import { isIP, isIPv4 } from "node:net";
import type { ContainerLimits } from "../../docker/limits.ts";
import { tryOrUndefined } from "../../system/errors.ts";
import { hostPort } from "../allocate.ts";
import { reloadsBalancer } from "../values/effects.ts";
import {
  baseImage,
  type Described,
  flag,
  integer,
  json,
  optionalText,
  readAll,
  type Setting,
  text,
  type Values,
  wholeNumber,
} from "../values/kinds.ts";
import { matching, SettingsReader } from "../values/reader.ts";
import type { Shared } from "../values/sharing.ts";

const changesContainer = "the balancer is replaced";

const ports = [1, 65535] as const;

/** In `trustedProxies`, the address from which the Docker host connects. It depends on the stack's subnet. */
export const dockerHostProxy = "host";

/** The settings of the balancer, apart from `tls`. */
export const balancerSettings = {
  port: text({
    ...hostPort,
    description: "The host port for HTTP",
    default: "8080",
    change: changesContainer,
    sharing: "printAndCopy",
  }),
  address: text({
    description: "The host address on which the balancer's ports are published",
    default: "127.0.0.1",
    allowed:
      "an address of the host, 0.0.0.0 for all IPv4 addresses, or :: for those of IPv6 as well",
    parse: (received) => (isIP(received) === 0 ? undefined : received),
    change: changesContainer,
    sharing: "printOnly",
  }),
  // See `docker/balancer/readiness.go`.
  count: unlessDefault(
    integer([1, 2], {
      description:
        "The number of balancers. Two balancers can be replaced without downtime, but use twice the memory",
      default: "1",
      change: "the balancers are replaced, and other containers publish the ports",
      sharing: "printAndCopy",
    }),
  ),
  answerTimeout: integer([1, 86_400], {
    description: "Seconds to wait for an app's response, or for the next part of the response",
    default: "60",
    change: reloadsBalancer,
    sharing: "printAndCopy",
  }),
  idleTimeout: integer([1, 86_400], {
    description: "Seconds that a WebSocket or TCP connection may be idle",
    default: "3600",
    change: reloadsBalancer,
    sharing: "printAndCopy",
  }),
  maxConnections: integer([10, 100_000], {
    description:
      "The maximum number of concurrent client connections, which determines the balancer's memory limit",
    default: "2000",
    change: changesContainer,
    sharing: "printAndCopy",
  }),
  trustedProxies: ranges({
    description:
      "The addresses of proxies in front of the balancer whose X-Forwarded-For and X-Forwarded-Proto headers are passed to the apps",
    meaning: "none; the balancer writes these headers itself",
    acceptsHost: true,
    sharing: "printAndCopy",
  }),
  guestNetworks: ranges({
    description:
      "The networks in which guests' apps may receive requests, in addition to the cluster's network",
    meaning: "none; only the cluster's network",
    sharing: "printOnly",
  }),
  stats: optionalText({
    ...wholeNumber(...ports),
    description:
      "The loopback port on the host that serves HAProxy statistics, and Prometheus metrics at /metrics",
    meaning: "none",
    change: changesContainer,
    sharing: "printOnly",
  }),
  image: optionalText({
    ...baseImage,
    allowed: "an image reference, for example registry.example/haproxy:3.2-alpine",
    description: "The HAProxy image, instead of the one pinned in docker/balancer/Dockerfile",
    change: changesContainer,
    sharing: "printAndCopy",
  }),
  maintenance: flag(false, {
    description: "Whether to respond to every request with a maintenance page and status 503",
    change: reloadsBalancer,
    sharing: "printAndCopy",
  }),
  accessLog: unlessDefault(
    flag(false, {
      description: "Whether the balancer logs each request",
      change: reloadsBalancer,
      sharing: "printAndCopy",
    }),
  ),
  haproxy: haproxyLines("requests to all apps"),
};

/** With `acceptsHost`, {@link dockerHostProxy} is allowed too. */
function ranges({ acceptsHost = false, ...texts }: Described & { acceptsHost?: boolean }) {
  const example = `for example 10.0.0.0/8${acceptsHost ? `, or ${dockerHostProxy} for the Docker host` : ""}`;
  return json<readonly string[]>("array", {
    ...texts,
    argument: "readonly string[]",
    allowed: `a list of IPv4 addresses and ranges, ${example}`,
    change: reloadsBalancer,
    read: (reader, key) =>
      reader.readEach(key, `an IPv4 address or a range, ${example}`, (range) => {
        if (acceptsHost && range === dockerHostProxy) return range;
        const [address = "", prefix = "32", ...others] = range.split("/");
        const isPrefix = /^\d\d?$/.test(prefix) && Number(prefix) <= 32 && others.length === 0;
        return isIPv4(address) && isPrefix ? range : undefined;
      }),
  });
}

export const tlsSettings = {
  port: text({
    ...hostPort,
    description: "The host port for HTTPS",
    default: "8443",
    change: changesContainer,
    sharing: "printOnly",
  }),
  certificate: optionalText({
    description:
      "The entry of the secrets setting that contains the certificates and the private key in PEM format",
    meaning: "none; then email must be set",
    allowed: "the name of an entry of secrets",
    parse: (received) => received,
    change: reloadsBalancer,
    sharing: "printOnly",
  }),
  email: optionalText({
    description:
      "The address for the certificate authority's emails. If set, certificates are ordered and renewed for all hosts that the certificate setting does not cover",
    meaning: "none; then no certificates are ordered",
    allowed: "an email address",
    parse: matching(/^[^\s@]+@[^\s@]+$/),
    change: "adding or removing it replaces the balancer",
    sharing: "printOnly",
  }),
  directory: text({
    description: "The ACME server that issues the certificates",
    default: "https://acme-v02.api.letsencrypt.org/directory",
    allowed: "the URL of a directory, which begins with https://",
    parse: (received) =>
      received.startsWith("https://") && URL.canParse(received) ? received : undefined,
    change: reloadsBalancer,
    // A URL can have a password or a token in it.
    sharing: "never",
  }),
  directoryRoot: optionalText({
    description: "The certificate authority that signed the ACME server's own certificate",
    meaning: "the publicly trusted authorities",
    allowed: "a certificate in PEM",
    parse: (pem) => (tryOrUndefined(() => new X509Certificate(pem))?.ca ? pem : undefined),
    change: reloadsBalancer,
    sharing: "printOnly",
  }),
  redirect: flag(true, {
    description: "Whether to redirect HTTP requests to HTTPS",
    change: reloadsBalancer,
    sharing: "printOnly",
  }),
};

export const balancerParts: Readonly<Record<string, Shared>> = {
  ...balancerSettings,
  tls: { sharing: "printOnly", parts: tlsSettings },
};

/**
 * Makes a setting undefined when it has its default. Deployed stacks store the balancer's settings in their state, so a
 * new setting must be undefined while it is unset.
 */
function unlessDefault<T>(setting: Setting<T>): Setting<T | undefined> {
  return {
    ...setting,
    read: (...args) => {
      const value = setting.read(...args);
      return String(value) === setting.default ? undefined : value;
    },
  };
}

/** Raw HAProxy configuration lines. HAProxy validates them; see `lib/apps/balancer/customLines.ts`. */
export function haproxyLines(subject: string) {
  return optionalText({
    description: `Custom HAProxy configuration lines for ${subject}`,
    meaning: "none",
    allowed: "lines that HAProxy accepts",
    parse: (received) => received,
    change: reloadsBalancer,
    sharing: "copyOnly",
  });
}

/** The setting `balancer`, with its defaults. */
export interface Balancer extends Values<typeof balancerSettings> {
  readonly tls: BalancerTls | undefined;
}

/** The setting `balancer.tls`. */
export interface BalancerTls {
  readonly port: number;
  readonly certificate: string | undefined;
  /** The ACME server that issues certificates for the hosts that `certificate` does not cover. */
  readonly authority?: {
    readonly email: string;
    readonly directory: string;
    readonly root: string | undefined;
  };
  readonly redirect: boolean;
}

/**
 * Reads the setting `balancer`.
 *
 * @param value as configured: the {@link balancerSettings}, and `tls` with the {@link tlsSettings}.
 * @param report receives each error as a sentence that begins with the setting.
 * @returns undefined if there is no balancer.
 */
export function parseBalancer(
  value: Readonly<Record<string, unknown>>,
  report: (error: string) => void,
): Balancer | undefined {
  if (Object.keys(value).length === 0) return undefined;
  const reader = new SettingsReader(value, "balancer.", report);
  reader.refuseOthers(Object.keys(balancerParts));
  const { count, port, address, image, ...others } = readAll(balancerSettings, reader);
  if (count !== undefined && others.stats === ports[1]) {
    report(
      `balancer.stats is ${others.stats}, but balancer.count is ${count}, and the second balancer has the next port; choose a lower one`,
    );
  }
  const tls = parseTls(reader.within("tls"));
  // The key order matches the state of deployed stacks.
  return { count, port, address, tls, ...others, image };
}

function parseTls(reader: SettingsReader): BalancerTls | undefined {
  if (Object.keys(reader.values).length === 0) return undefined;
  reader.refuseOthers(Object.keys(tlsSettings));
  const configured = readAll(tlsSettings, reader);
  const { email, directory, directoryRoot: root, redirect, ...others } = configured;
  if ((others.certificate ?? reader.textOf("email")) === undefined) {
    reader.report(
      "balancer.tls has neither email nor certificate; set email to your address, and certificates are ordered for all hosts",
    );
  }
  return {
    ...others,
    ...(email !== undefined && { authority: { email, directory, root } }),
    redirect,
  };
}

/** KiB per connection: 40 while it carries requests. An idle WebSocket needs 12. */
const memoryPerConnection = 40;

/** MiB for the agent, and for the HAProxy processes apart from their connections. */
const baseMemory = 128;

export function balancerLimits({ maxConnections }: Balancer): ContainerLimits {
  // Up to two processes from before a reload keep their connections.
  return {
    memory: baseMemory + Math.ceil((2 * maxConnections * memoryPerConnection) / 1024),
    cpus: 4,
  };
}
