import { expect, test } from "vitest";
import { type ContainerInputs, containerArgs } from "../../../../../lib/cluster/containers/args.ts";
import {
  type AgentContainer,
  describeContainer,
} from "../../../../../lib/cluster/containers/description.ts";
import { asRecorded, findContainerDrift } from "../../../../../lib/cluster/containers/edits.ts";
import type { InspectedContainer } from "../../../../../lib/docker/found.ts";

const unpublished: AgentContainer = {
  name: "serf-test-seed",
  address: "10.9.0.2",
  group: "seed",
  image: "serf-test:1",
  network: "serf-test",
  volumes: { config: "serf-test-config", data: "serf-test-data" },
  limits: { memory: 128, cpus: 0.5 },
};
const seed: AgentContainer = {
  ...unpublished,
  publish: { address: "127.0.0.1", port: 7946 },
};
/** The inputs of a container as they come back from a state. */
const madeOf = (container: AgentContainer) =>
  JSON.parse(
    JSON.stringify(containerArgs(container.name, describeContainer(container), {})),
  ) as ContainerInputs;
const created = madeOf(seed);

/** The engine's description of a container that was created from this. */
const found: InspectedContainer = {
  Id: "0123",
  Created: "2026-01-01T00:00:00Z",
  Name: "/serf-test-seed",
  Image: "sha256:0123",
  State: {
    Status: "running",
    Running: true,
    Error: "",
    ExitCode: 0,
    StartedAt: "2026-01-01",
    FinishedAt: "2026-01-01",
  },
  RestartCount: 0,
  Config: {
    Image: "serf-test:1",
    Cmd: ["seed.json", "-node=serf-test-seed", "-bind=10.9.0.2:7946"],
    Hostname: "",
    Entrypoint: null,
    User: "serf",
    Labels: null,
    Env: ["GOMAXPROCS=1", "SERF_DATA=/var/lib/serf/serf-test-seed", "PATH=/bin"],
  },
  HostConfig: {
    Memory: 128 * 2 ** 20,
    MemorySwap: 128 * 2 ** 20,
    MemoryReservation: 0,
    NanoCpus: 0,
    CpuPeriod: 100_000,
    CpuQuota: 50_000,
    CpuShares: 0,
    CpusetCpus: "",
    BlkioWeight: 0,
    PidsLimit: 128,
    RestartPolicy: { Name: "always" },
    Privileged: false,
    ReadonlyRootfs: true,
    CapAdd: null,
    CapDrop: ["ALL"],
    PortBindings: {
      "7946/tcp": [{ HostIp: "127.0.0.1", HostPort: "7946" }],
      "7946/udp": [{ HostIp: "127.0.0.1", HostPort: "7946" }],
    },
  },
  Mounts: [
    {
      Type: "volume",
      Name: "serf-test-data",
      Source: "/x",
      Destination: "/var/lib/serf",
      RW: true,
    },
    {
      Type: "volume",
      Name: "serf-test-config",
      Source: "/y",
      Destination: "/etc/serf/config",
      RW: false,
    },
    { Type: "tmpfs", Source: "", Destination: "/run", RW: true },
  ],
  NetworkSettings: {
    Networks: {
      "serf-test": { IPAddress: "10.9.0.2", IPAMConfig: { IPv4Address: "10.9.0.2" } },
    },
  },
};

const withHost = (changes: Partial<InspectedContainer["HostConfig"]>): InspectedContainer => ({
  ...found,
  HostConfig: { ...found.HostConfig, ...changes },
});
const withNetworks = (
  Networks: InspectedContainer["NetworkSettings"]["Networks"],
): InspectedContainer => ({ ...found, NetworkSettings: { Networks } });

test("an unchanged container has no edits", () => {
  expect(findContainerDrift(created, found)).toEqual([]);
});

test("the host's network is no edit", () => {
  const networks = { host: { IPAddress: "", IPAMConfig: null } };
  const onHost = {
    ...withHost({ PortBindings: {} }),
    NetworkSettings: { Networks: networks },
  };
  expect(findContainerDrift(madeOf({ ...unpublished, network: "host" }), onHost)).toEqual([]);
});

test.each<[string, InspectedContainer, string, string]>([
  ["memory", withHost({ Memory: 64 * 2 ** 20 }), "128 MiB", "64 MiB"],
  ["memory with swap", withHost({ MemorySwap: -1 }), "128 MiB", "unlimited"],
  ["memory reservation", withHost({ MemoryReservation: 2 ** 20 }), "none", "1 MiB"],
  ["processors", withHost({ CpuQuota: 0 }), "0.5", "any number"],
  ["processors", withHost({ NanoCpus: 2e9 }), "0.5", "2"],
  ["CPU shares", withHost({ CpuShares: 2 }), "none", "2"],
  ["CPU set", withHost({ CpusetCpus: "0-1" }), "any", "0-1"],
  ["block I/O weight", withHost({ BlkioWeight: 10 }), "none", "10"],
  ["processes", withHost({ PidsLimit: null }), "128", "any number"],
  ["restart policy", withHost({ RestartPolicy: { Name: "" } }), "always", "no"],
  ["networks", withNetworks({}), "serf-test 10.9.0.2", "none"],
  [
    "networks",
    withNetworks({
      ...found.NetworkSettings.Networks,
      other: { IPAddress: "10.8.0.9", IPAMConfig: null },
    }),
    "serf-test 10.9.0.2",
    "other 10.8.0.9, serf-test 10.9.0.2",
  ],
])("a changed %s is an edit", (what, inspected, before, now) => {
  expect(findContainerDrift(created, inspected)).toEqual([{ what, expected: before, found: now }]);
});

test("what a transform has declared is no drift, unlike a later edit", () => {
  const recorded: ContainerInputs = {
    ...created,
    envs: [...created.envs!, "TZ=UTC"],
    memory: 64,
    restart: "unless-stopped",
    networksAdvanced: [...created.networksAdvanced!, { name: "monitoring" }],
  };
  const { Config, HostConfig, NetworkSettings, Mounts } = found;
  const transformed: InspectedContainer = {
    ...found,
    Config: { ...Config, Env: [...Config.Env!, "TZ=UTC"] },
    HostConfig: {
      ...HostConfig,
      Memory: 64 * 2 ** 20,
      RestartPolicy: { Name: "unless-stopped" },
      CapAdd: ["NET_RAW"],
    },
    Mounts: [...Mounts, { ...Mounts[0]!, Destination: "/more" }],
    NetworkSettings: {
      ...NetworkSettings,
      Networks: {
        ...NetworkSettings.Networks,
        monitoring: NetworkSettings.Networks!["serf-test"]!,
      },
    },
  };
  // As `drift` and as the program expect it.
  for (const expected of [recorded, asRecorded(created, recorded)]) {
    const driftOf = (container: InspectedContainer) =>
      findContainerDrift(expected, container).map(({ what }) => what);
    expect(driftOf(transformed)).toEqual([]);
    expect(driftOf(found)).toEqual(["memory", "restart policy", "networks"]);
  }
});

test("limits that only a transform sets are no drift", () => {
  const state = { ...created, memoryReservation: 16, cpuShares: 512, cpuSet: "0" };
  const limited = withHost({ MemoryReservation: 16 * 2 ** 20, CpuShares: 512, CpusetCpus: "0" });
  expect(findContainerDrift(asRecorded(created, state), limited)).toEqual([]);
  expect(findContainerDrift(asRecorded(created, state), found)).toHaveLength(3);
});
