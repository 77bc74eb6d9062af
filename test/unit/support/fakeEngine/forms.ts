/** The objects of a {@link FakeEngine}, as Docker's API describes them. */
import { release } from "node:os";
import type { FakeContainer, FakeEngine, FakeImage, FakeNetwork } from "../fakeEngine.ts";

/** Everything was created and started long ago. */
const longAgo = "2020-01-01T00:00:00Z";
const never = "0001-01-01T00:00:00Z";

export function isRunning({ state }: FakeContainer): boolean {
  return state !== "created" && state !== "exited";
}

export function info({ hostname, nodes: [node] }: FakeEngine) {
  return {
    Name: hostname,
    KernelVersion: release(),
    OperatingSystem: "Linux",
    SystemTime: new Date().toISOString(),
    SecurityOptions: null,
    Swarm: node
      ? { LocalNodeState: "active", ControlAvailable: true, NodeID: node.name }
      : { LocalNodeState: "inactive", ControlAvailable: false },
  };
}

export function node({ name, labels }: FakeEngine["nodes"][number]) {
  return {
    ID: name,
    Spec: { Availability: "active", Labels: labels },
    Description: { Hostname: name },
    Status: { State: "ready" },
  };
}

export function listedContainer(engine: FakeEngine, container: FakeContainer) {
  const { Id, Name, Image, Mounts, NetworkSettings } = inspectedContainer(engine, container);
  const { state: State, labels: Labels } = container;
  const Created = Date.parse(longAgo) / 1000;
  return {
    Id,
    Names: [Name],
    ImageID: Image,
    State,
    Status: State === "running" ? `Up ${container.uptime ?? "7 years"}` : State,
    Labels,
    Created,
    Ports: ((State === "running" && container.udpPorts) || []).map((port) => ({
      IP: "0.0.0.0",
      PublicPort: port,
      Type: "udp",
    })),
    Mounts,
    NetworkSettings,
  };
}

export function inspectedContainer({ networks, images }: FakeEngine, container: FakeContainer) {
  const { state, image } = container;
  const missing = [...(container.missingNetworks ?? [])].map((name) => [name, ""] as const);
  const endpoints = [...Object.entries(container.addresses), ...missing].map(([name, address]) => {
    const NetworkID = networks.find((network) => network.name === name)?.id ?? name;
    const IPAddress = isRunning(container) ? address : "";
    return [name, { NetworkID, IPAddress, IPAMConfig: { IPv4Address: address } }] as const;
  });
  return {
    Id: container.id,
    Name: `/${container.name}`,
    Created: longAgo,
    Image: images.find(({ names }) => names.includes(image))?.id ?? image,
    State: {
      Status: state,
      Running: isRunning(container),
      Error: container.error,
      ExitCode: container.exitCode,
      StartedAt: state === "created" ? never : (container.startedAt ?? longAgo),
      FinishedAt: container.finishedAt ?? (state === "exited" ? longAgo : never),
    },
    RestartCount: container.restarts,
    Config: {
      Hostname: container.hostname ?? container.id.slice(0, 12),
      Image: image,
      Labels: container.labels,
      Env: container.env ?? [],
      Cmd: null,
      Entrypoint: null,
      User: "",
    },
    HostConfig: {
      RestartPolicy: { Name: container.restartPolicy },
      PortBindings: Object.fromEntries(
        (container.udpPorts ?? []).map((port) => [
          `${port}/udp`,
          [{ HostIp: "", HostPort: `${port}` }],
        ]),
      ),
    },
    Mounts: [
      ...Object.entries(container.volumes).map(([Destination, Name]) => ({
        Type: "volume",
        Name,
        Source: "",
        Destination,
        RW: true,
      })),
      ...Object.entries(container.hostFolders ?? {}).map(([Destination, source]) => ({
        Type: "bind",
        Source: source.replace(/:ro$/, ""),
        Destination,
        RW: !source.endsWith(":ro"),
      })),
    ],
    NetworkSettings: { Networks: Object.fromEntries(endpoints) },
  };
}

export function network({ id, name, labels, subnet }: FakeNetwork) {
  const IPAM = { Config: subnet === undefined ? null : [{ Subnet: subnet }] };
  return { Id: id, Name: name, Labels: labels, Created: longAgo, IPAM };
}

export function image({ id, names, digests = [], config }: FakeImage) {
  return { Id: id, RepoTags: names, RepoDigests: digests, Labels: config.Labels, Config: config };
}
