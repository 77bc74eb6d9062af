/** Converts ports: the site's goes to the balancer, the other published ones to the setting `ports`. */
import { dockerHostProxy } from "../../settings/apps/balancer.ts";
import { nonHttpPorts } from "../../settings/apps/ports.ts";
import { parsePort } from "../../settings/program/publishedPorts.ts";
import { hasHealthCheck } from "./commands.ts";
import { best, type Conversion, type Service } from "./conversion.ts";
import { databasePort, pullAdvice, runsDefaultProgram, shortName } from "./images.ts";
import { type ComposePort, countOf, dependenciesOf } from "./model.ts";

/** The usual ports of web apps, the most likely for a site's entrance first. */
const webPorts = [
  ...[80, 8080, 8000, 3000, 5000, 4000, 4200, 5173, 3001, 8001, 8081, 8888],
  ...[1880, 2283, 2368, 5601, 5678, 8065, 8069, 8096, 8123, 9000, 9090],
];

/** Tools with a web interface that run beside a site. */
const toolName =
  /adminer|phpmyadmin|pgadmin|pgweb|mongo-express|redis-?(commander|insight)|mail(hog|pit|catcher|dev)|flower|portainer|dozzle|cadvisor|exporter|prometheus|alertmanager|grafana|loki|jaeger|zipkin|influxdb|minio|swagger/;

/** The port through which visitors reach the site. */
export interface Entrance {
  readonly service: Service;
  readonly port: ComposePort;
}

/** Undefined if no published port can be a web app's. */
export function findEntrance(services: readonly Service[]): Entrance | undefined {
  const candidates = services
    .filter((service) => databasePort(service) === undefined && countOf(service.compose) > 0)
    .flatMap((service) => httpCandidates(service).map((port) => ({ service, port })));
  const rankOf = (port: number) =>
    webPorts.includes(port) ? webPorts.indexOf(port) : webPorts.length;
  return best(candidates, ({ service, port }) => [
    toolName.test(`${service.name} ${shortName(service)}`),
    !speaksHttp({ service, port }),
    // A service that others depend on, such as an API, is less likely to be the entrance.
    isDependency(service, services),
    Math.min(rankOf(port.target), rankOf(Number(port.published))),
  ]);
}

function isDependency({ name }: Service, services: readonly Service[]): boolean {
  return services.some(({ compose }) => dependenciesOf(compose).includes(name));
}

/** The fixed TCP ports, without those of other protocols and those that are also published for UDP. */
function httpCandidates({ compose: { ports = [] } }: Service): ComposePort[] {
  const udp = ports.filter(({ protocol }) => protocol === "udp").map(({ target }) => target);
  return ports.filter(
    ({ target, published = "" }) =>
      /^\d+$/.test(published) && ![...udp, ...nonHttpPorts].includes(target),
  );
}

function speaksHttp({ service: { compose }, port: { target, published } }: Entrance): boolean {
  const texts = [...(compose.healthcheck?.test ?? []), ...Object.values(compose.environment ?? {})];
  const url = new RegExp(String.raw`http://[^\s/]+:(${target}|${published!})\b`);
  const isUsual = webPorts.includes(target) || webPorts.includes(Number(published));
  return isUsual || texts.some((text) => url.test(text ?? ""));
}

export function convertEntrance(entrance: Entrance): object {
  const { service, port } = entrance;
  const { published = "", host_ip: address } = port;
  const subject = `${published} is the site's port, and belongs to the balancer now`;
  if (speaksHttp(entrance)) {
    service.note(
      `ports: ${subject}. It waits 60 s for a response, unless you set balancer.answerTimeout.`,
    );
  } else {
    service.requireDecision(
      `ports: ${subject}, which speaks only HTTP. For another protocol, remove balancer, and add \`"${address ?? "127.0.0.1"}:${published}:${port.target}"\` to groups.${service.group}.app.ports.`,
    );
  }
  if (address === undefined) {
    // Only a site that is meant to be public has port 80 or 443.
    (published === "80" ? service.requireDecision : service.warn)(
      `ports: ${published} is published on 127.0.0.1 only. For other hosts, set balancer.address to 0.0.0.0.`,
    );
  }
  // On loopback, requests from outside come through a proxy on the host, which knows the client and its protocol.
  const isLoopback = /^(127\.|::1$)/.test(address ?? "127.0.0.1");
  if (!isLoopback) {
    service.note(
      "ports: the balancer overwrites X-Forwarded-For and X-Forwarded-Proto. Behind a CDN or a proxy, set balancer.trustedProxies.",
    );
  }
  return { port: Number(published), address, trustedProxies: isLoopback ? [dockerHostProxy] : [] };
}

export function convertPorts(
  conversion: Conversion,
  service: Service,
  entrance: Entrance | undefined,
) {
  const ports = (service.compose.ports ?? [])
    .filter((port) => port !== entrance?.port)
    .flatMap((port) => publish(service, port) ?? []);
  if (entrance?.service === service) return { port: entrance.port.target, ports };
  const port = namedPort(service) ?? exposedPort(conversion, service);
  return { port, internal: (port !== undefined && entrance !== undefined) || undefined, ports };
}

/** The entry of `ports`; undefined if there is no equivalent. */
function publish({ note, warn, requireDecision }: Service, port: ComposePort): string | undefined {
  const { host_ip: address, published, target, protocol = "tcp" } = port;
  const text = `${address === undefined ? "" : `${address}:`}${published ?? ""}:${target}${protocol === "tcp" ? "" : `/${protocol}`}`;
  if (parsePort(text) === undefined) {
    // Nothing can rely on a port that the engine chooses.
    (published === undefined ? note : requireDecision)(
      `ports: ${target} is not published: that needs one fixed port on an IPv4 address of the host. Add one to ports.`,
    );
    return undefined;
  }
  // Without an address, Compose opens a port to other hosts.
  if (address === undefined) {
    (published === "443" ? requireDecision : warn)(
      `ports: ${text} is published on 127.0.0.1 only. For other hosts, write 0.0.0.0:${text} and relax the policy no-open-ports.`,
    );
  } else if (address === "0.0.0.0") {
    requireDecision(
      `ports: ${text} is open to other hosts. To allow it, relax the policy no-open-ports.`,
    );
  }
  note("ports: the app sees the address of its group's proxy instead of the client's.");
  return text;
}

/** A wrong `port` would fail the health check, so it is set only if there is no doubt. */
function onlyTcpPort(ports: readonly string[]): number | undefined {
  const tcp = new Set(
    ports.filter((port) => !port.endsWith("/udp")).map((port) => port.replace("/tcp", "")),
  );
  const [port = ""] = tcp.size === 1 ? tcp : [];
  return /^\d+$/.test(port) ? Number(port) : undefined;
}

function namedPort({ compose: { ports = [], expose = [] } }: Service): number | undefined {
  return onlyTcpPort([
    ...ports.map(({ target, protocol = "tcp" }) => `${target}/${protocol}`),
    ...expose,
  ]);
}

/** The port of the image, for a service that others need. Without one it would count as healthy before it is ready. */
function exposedPort({ services, oneShots }: Conversion, service: Service): number | undefined {
  const { compose, image, note } = service;
  const wellKnown = databasePort(service);
  const hasCheck = hasHealthCheck(service);
  if (wellKnown === undefined && (hasCheck || !isDependency(service, [...services, ...oneShots])))
    return undefined;
  const words = [...(compose.entrypoint ?? []), ...(compose.command ?? [])];
  const mayHaveMoved =
    /\b(port|bind|listen)\b(?!_address|-address)|(^|\s)-[pP]\b/.test(words.join(" ")) ||
    Object.entries(compose.environment ?? {}).some(
      ([name, value]) => /PORT(_NUMBER)?$/.test(name) && !isUsualPort(service, value),
    );
  const exposed = runsDefaultProgram(compose) ? onlyTcpPort(image.ports ?? []) : undefined;
  const port = mayHaveMoved ? undefined : (exposed ?? wellKnown);
  if (port !== undefined) {
    note("expose: port is the image's. If the app listens elsewhere, change it.");
  } else if (!hasCheck) {
    const advice = image.ports === undefined ? ` ${pullAdvice}, or set` : " Set";
    note(
      `expose: names no port, so the app counts as healthy after 5 s, ready or not.${advice} port or checkCommand.`,
    );
  }
  return port;
}

function isUsualPort(service: Service, value: string | null): boolean {
  const port = Number(value);
  // An env file that all services share also has the ports of the others.
  const isOfOthers =
    databasePort(service) !== undefined && [...webPorts, ...nonHttpPorts].includes(port);
  return value === null || isOfOthers || (service.image.ports ?? []).includes(`${port}/tcp`);
}
