/** Converts published ports: the site's goes to the balancer, the others to the setting `ports`. */
import { parsePort } from "../../settings/publishedPorts.ts";
import type { Service, WrittenApp } from "./conversion.ts";
import type { ComposePort } from "./model.ts";

/** The usual ports of web apps, the most likely for a site's entrance first. */
const webPorts = [80, 8080, 8000, 3000, 5000, 4200, 3001, 5601, 8081, 8888, 9090];

/** The port through which visitors reach the site. */
export interface Entrance {
  readonly service: Service;
  readonly port: ComposePort;
}

/** Undefined if no published port looks like a web app's. */
export function findEntrance(services: readonly Service[]): Entrance | undefined {
  const rankOf = (port: number) => (webPorts.includes(port) ? webPorts.indexOf(port) : Infinity);
  const candidates = services.flatMap((service) =>
    httpCandidates(service).map((port) => ({
      service,
      port,
      rank: Math.min(rankOf(port.target), rankOf(Number(port.published))),
    })),
  );
  // A service that others depend on, such as an API, is less likely to be the entrance.
  const isDependency = ({ name }: Service) =>
    Number(services.some(({ compose }) => compose.depends_on?.[name]));
  return candidates
    .filter(({ rank }) => rank < Infinity)
    .toSorted((a, b) => isDependency(a.service) - isDependency(b.service) || a.rank - b.rank)[0];
}

/** The fixed TCP ports, without those that are also published for UDP. */
function httpCandidates({ compose: { ports = [] } }: Service): ComposePort[] {
  const udp = ports.filter(({ protocol }) => protocol === "udp").map(({ target }) => target);
  return ports.filter(
    ({ target, published = "" }) => /^\d+$/.test(published) && !udp.includes(target),
  );
}

export function balancerOf({ port }: Entrance): object {
  return { port: Number(port.published), address: port.host_ip };
}

export function convertPorts(service: Service, entrance: Entrance | undefined): WrittenApp {
  const { compose, note } = service;
  const published = compose.ports ?? [];
  const ports = published.flatMap((port) => {
    const { host_ip: address, published: hostPort, target, protocol = "tcp" } = port;
    if (port === entrance?.port) return [];
    const text = `${address === undefined ? "" : `${address}:`}${hostPort ?? ""}:${target}${protocol === "tcp" ? "" : `/${protocol}`}`;
    if (parsePort(text) !== undefined) return text;
    note(
      "ports",
      `${target} is not published: that needs one fixed port on an IPv4 address of the host.`,
    );
    return [];
  });
  if (
    published.some(
      ({ host_ip: address, published }) => address === undefined && published !== undefined,
    )
  ) {
    note(
      "ports",
      "are published on 127.0.0.1 only. For other hosts, set balancer.address, or an address in ports, to 0.0.0.0.",
    );
  }
  if (ports.some((port) => port.startsWith("0.0.0.0:"))) {
    note("ports", "has 0.0.0.0, which the policy no-open-ports refuses unless you relax it.");
  }
  if (entrance?.service === service) return { port: entrance.port.target, ports };
  // A wrong `port` would fail the health check, so it is set only if there is no doubt.
  const tcpPorts = new Set([
    ...published.filter(({ protocol = "tcp" }) => protocol === "tcp").map(({ target }) => target),
    ...(compose.expose ?? [])
      .filter((port) => /^\d+(\/tcp)?$/.test(port))
      .map((port) => parseInt(port)),
  ]);
  const [port] = tcpPorts.size === 1 ? tcpPorts : [];
  return { port, internal: (port !== undefined && entrance !== undefined) || undefined, ports };
}
