/** The setting `ports` of an app or a workload: host ports that lead to it without the balancer. */
import { isIPv4 } from "node:net";
import { auto, hostPort } from "../allocate.ts";
import { json, wholeNumber } from "../values/kinds.ts";

export interface PublishedPort {
  readonly protocol: "tcp" | "udp";
  /** The host's address. */
  readonly address: string;
  /** The host's port. */
  readonly port: number;
  /** The container's port. */
  readonly internal: number;
}

const form =
  "[ADDRESS:]HOST_PORT:APP_PORT[/udp], for example 2222:22, auto:22 or 0.0.0.0:53:53/udp";

const replacesProxy =
  "the group's proxy is replaced, and the app is unreachable by its name for some seconds";

export const portsSetting = json<readonly PublishedPort[]>("array", {
  argument: "readonly string[]",
  description:
    "Further TCP or UDP ports to publish on the Docker host, by default on 127.0.0.1. They bypass the balancer",
  allowed: `a list of ${form}`,
  change: replacesProxy,
  read: (reader, key) => reader.readEach(key, form, parsePort),
  sharing: "printAndCopy",
  copyAs: (ports) => (Array.isArray(ports) ? [...new Set(ports.map(onFreePort))] : ports),
});

/** The entry with any free port of the loopback address as its host port. */
function onFreePort(entry: unknown): string {
  return String(entry).replace(/^.*:/, `${auto}:`);
}

export function parsePort(text: string): PublishedPort | undefined {
  const [, address = "127.0.0.1", written = "", appPort = "", protocol = "tcp"] =
    /^(?:([\d.]+):)?(\w+):(\d+)(?:\/(tcp|udp))?$/.exec(text) ?? [];
  const port = hostPort.parse(written);
  const internal = wholeNumber(1, 65_535).parse(appPort);
  if (!isIPv4(address) || port === undefined || internal === undefined) return undefined;
  return { protocol: protocol as PublishedPort["protocol"], address, port, internal };
}

type Kind = "app" | "workload";

/** The published ports of all groups' apps or workloads, or both, each with its setting. */
export function publishedPorts(
  groups: readonly ({ readonly name: string } & {
    readonly [K in Kind]?: { readonly ports: readonly PublishedPort[] };
  })[],
  kinds: readonly Kind[] = ["app", "workload"],
): (PublishedPort & { readonly setting: string })[] {
  return groups.flatMap((group) =>
    kinds.flatMap((kind) =>
      (group[kind]?.ports ?? []).map((port, index) => ({
        ...port,
        setting: `groups.${group.name}.${kind}.ports[${index}]`,
      })),
    ),
  );
}
