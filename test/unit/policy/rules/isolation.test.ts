import { describe, expect, test } from "vitest";
import { networkType, volumeType } from "../../../../lib/naming/resourceTypes.ts";
import { type StackResource, unknownValue } from "../../../../policy/rules/rule.ts";
import { app, broken, container, labelled, resource, service } from "../../support/resources.ts";

const volume = (inputs: object) => resource(volumeType, "data", { labels: labelled(), ...inputs });

const violations: Readonly<Record<string, StackResource>> = {
  'no-host-folders: volumes.hostPath must be unset, but is "/run/a".': container({
    volumes: [{ hostPath: "/run/a", containerPath: "/a" }],
  }),
  'no-host-folders: mounts.source must be a volume or a tmpfs, but is "/etc".': container({
    mounts: [{ type: "bind", source: "/etc", target: "/host" }],
  }),
  'no-host-folders: taskSpec.containerSpec.mounts.volumeOptions.driverOptions.device must be unset, tmpfs or an NFS export, but is "/etc".':
    service({
      spec: { mounts: [{ type: "volume", volumeOptions: { driverOptions: { device: "/etc" } } }] },
    }),
  "no-open-ports: publishAllPorts must be false, but is true.": container({
    publishAllPorts: true,
  }),
};

test.each(Object.entries(violations))("%s", (violation, declared) => {
  expect(broken(declared)).toEqual([violation]);
});

test("volumes are not host folders", () => {
  const driverOptions = { type: "nfs", device: ":/shared" };
  const mounts = [
    { type: "volume", source: "one", target: "/x", volumeOptions: { driverOptions } },
  ];
  expect(broken(container({ mounts }))).toEqual([]);
  expect(broken(service({ spec: { mounts } }))).toEqual([]);
});

test.each(["/etc/localtime", "/etc/timezone"])(
  "%s may be mounted, but only read-only",
  (source) => {
    const mounting = (more: object) =>
      broken(app({ mounts: [{ type: "bind", source, target: source, readOnly: true, ...more }] }));
    expect(mounting({})).toEqual([]);
    expect(mounting({ readOnly: false })).toHaveLength(1);
    expect(mounting({ source: `${source}/../shadow` })).toHaveLength(1);
  },
);

test("only the scheduler mounts the engine's socket, and only without a network", () => {
  const socket = { type: "bind", source: "/var/run/docker.sock", target: "/var/run/docker.sock" };
  const labels = labelled({ "serf.role": "clock" });
  const clock = { labels, networkMode: "none", mounts: [socket] };
  const refused = (source: string) => [
    `no-host-folders: mounts.source must be a volume or a tmpfs, but is "${source}".`,
  ];
  expect(broken(container(clock))).toEqual([]);
  expect(broken(container({ ...clock, networkMode: "bridge" }))).toEqual(refused(socket.source));
  expect(broken(container({ mounts: [socket] }))).toEqual(refused(socket.source));
  const folder = { ...socket, source: "/var/run" };
  expect(broken(container({ ...clock, mounts: [socket, folder] }))).toEqual(refused("/var/run"));
  const rootless = { ...socket, source: "/run/user/1000/docker.sock" };
  expect(broken(container({ ...clock, mounts: [rootless] }))).toEqual([]);
  const other = { type: "bind", source: "/run/other.sock", target: "/run/other.sock" };
  expect(broken(container({ ...clock, mounts: [socket, other] }))).toEqual(refused(other.source));
});

const port = (ip: string | undefined) => ({ ports: [{ internal: 7946, ip }] });

test.each(["0.0.0.0", "::", "::0", "0:0:0:0:0:0:0:0", "::ffff:0.0.0.0", "[::]", "", undefined])(
  "a port on %j is open to everybody",
  (ip) => {
    const shown = ip === undefined ? "not set" : JSON.stringify(ip);
    expect(broken(container(port(ip)))).toEqual([
      `no-open-ports: ports.ip of port 7946 must be one address, such as 127.0.0.1, but is ${shown}.`,
    ]);
  },
);

test.each(["127.0.0.1", "172.20.20.10", "::1"])("a port on %s is not open to everybody", (ip) => {
  expect(broken(container(port(ip)))).toEqual([]);
});

test("only the host agent is on its host's network", () => {
  expect(broken(container({ networkMode: "host" }))).toEqual([
    'host-namespaces: networkMode must be bridge or none, but is "host".',
  ]);
  const labels = labelled({ "serf.role": "host" });
  expect(broken(container({ networkMode: "host", labels }))).toEqual([]);
});

describe.each(["pidMode", "ipcMode", "usernsMode", "cgroupnsMode"])("%s", (input) => {
  test.each(["host", "container:serf-dev-seed", "a-later-mode"])("must not be %s", (mode) => {
    const labels = labelled({ "serf.role": "host" });
    for (const resource of [container({ [input]: mode, labels }), app({ [input]: mode })]) {
      expect(broken(resource)).toEqual([
        expect.stringMatching(`^host-namespaces: ${input} must be unset.*, but is "${mode}"`),
      ]);
    }
  });
});

test("private namespaces may be named", () => {
  expect(broken(app({ ipcMode: "private", cgroupnsMode: "private", pidMode: "" }))).toEqual([]);
});

test.each<[string, string, StackResource]>([
  ["host-namespaces", "networkMode", container({ networkMode: "container:serf-dev-seed" })],
  [
    "host-namespaces",
    "driver",
    resource(networkType, "a", { labels: labelled(), driver: "macvlan" }),
  ],
  [
    "no-host-folders",
    "volumes.fromContainer",
    app({ volumes: [{ fromContainer: "serf-dev-seed" }] }),
  ],
  ["no-host-folders", "volumes.volumeName", app({ volumes: [{ volumeName: "/etc" }] })],
  ["no-host-folders", "volumes", container({ volumes: unknownValue })],
  ["no-host-folders", "mounts", app({ mounts: unknownValue })],
  ["no-host-folders", "driverOpts.device", volume({ driverOpts: { o: "bind", device: "etc" } })],
  ["no-host-folders", "driver", volume({ driver: "a-plugin" })],
  ["no-host-folders", "taskSpec.containerSpec.mounts", service({ spec: { mounts: unknownValue } })],
  ["no-open-ports", "ports", container({ ports: unknownValue })],
  ["no-open-ports", "publishAllPorts", container({ publishAllPorts: unknownValue })],
  ["no-open-ports", "endpointSpec.ports", service({ endpointSpec: unknownValue })],
])("%s reports a %s that is not known to be safe", (policy, input, declared) => {
  expect(broken(declared)).toEqual([expect.stringContaining(`${policy}: ${input} must be`)]);
});

test("the volumes of an app or a workload may be unknown until its image exists", () => {
  const labels = [{ label: "serf.workload", value: "db:1" }];
  expect(broken(container({ volumes: unknownValue, labels })).join()).not.toContain(
    "no-host-folders",
  );
  expect(broken(app({ volumes: unknownValue }))).toEqual([]);
});

test("a volume that existed before the stack may be anywhere", () => {
  const driverOpts = { type: "none", o: "bind", device: "/srv/data" };
  expect(broken({ ...volume({ driverOpts }), ignoredChanges: ["driverOpts"] })).toEqual([]);
});

test.each(["ingress", "host"])("a service's port is open to everybody, in mode %s", (mode) => {
  const ports = [{ targetPort: 7946, publishedPort: 7946, publishMode: mode }];
  expect(broken(service({ endpointSpec: { ports } }))).toEqual([
    "no-open-ports: endpointSpec.ports must be empty, since Swarm publishes a port on all addresses of its nodes, but is 7946.",
  ]);
});

test("the balancer's port may be open to everybody, also as a service", () => {
  const ports = [{ targetPort: 8080, publishedPort: 80, publishMode: "host" }];
  const labels = labelled({ "serf.group": "balancer" });
  expect(broken(service({ spec: { labels }, endpointSpec: { ports } }))).toEqual([]);
});

test("a service without ports has no open ones; ports that are not known yet may be", () => {
  for (const endpointSpec of [undefined, {}, { ports: [] }]) {
    expect(broken(service({ endpointSpec }))).toEqual([]);
  }
  expect(broken(service({ endpointSpec: { ports: unknownValue } }))).toHaveLength(1);
});

test.each(["id", "name"])(
  "no service is on the hosts' network by its %s, not even that of their agents",
  (key) => {
    const labels = labelled({ "serf.role": "host" });
    const networksAdvanceds = [
      { id: unknownValue },
      { id: "a1".repeat(12) + "b" },
      { [key]: "host" },
    ];
    expect(broken(service({ task: { networksAdvanceds }, spec: { labels } }))).toEqual([
      expect.stringMatching(`^host-namespaces: taskSpec.networksAdvanceds.${key} must be .*"host"`),
    ]);
  },
);
