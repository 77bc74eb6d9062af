import { expect, test } from "vitest";
import { broken, container, labelled, service } from "../../support/resources.ts";
import { type StackResource, unknownValue } from "../../../../policy/rules/rule.ts";

test("a hardened container breaks no rule", () => {
  expect(broken(container())).toEqual([]);
  expect(broken(container({ privileged: false, cpuQuota: undefined, cpus: "0.5" }))).toEqual([]);
});

test("a hardened service breaks no rule", () => {
  expect(broken(service())).toEqual([]);
  const privileges = { seLinuxContext: { disable: false } };
  expect(broken(service({ spec: { privileges } }))).toEqual([]);
});

const violations: Readonly<Record<string, StackResource>> = {
  "not-privileged: privileged is true, allowed is false.": container({ privileged: true }),
  'app-privileges: devices is ["/dev/net/tun"], allowed is none.': container({
    devices: [{ hostPath: "/dev/net/tun" }],
  }),
  'app-privileges: capabilities.adds is ["CAP_SYS_ADMIN"], allowed is those that Docker grants by default.':
    container(
      {
        labels: labelled({ "serf.role": "app" }),
        capabilities: { adds: ["CAP_CHOWN", "CAP_SYS_ADMIN"] },
      },
      { urn: "urn:pulumi:dev::serf::serf:cluster:App$docker:index/container:Container::web-1-app" },
    ),
  "read-only-root: readOnly is false, allowed is true.": container({ readOnly: false }),
  "read-only-root: readOnly is not set, allowed is true.": container({ readOnly: undefined }),
  "read-only-root: readOnly is not known before the change, allowed is true.": container({
    readOnly: unknownValue,
  }),
  'no-capabilities: capabilities.drops is ["CHOWN"], allowed is ["ALL"].': container({
    capabilities: { drops: ["CHOWN"] },
  }),
  'no-capabilities: capabilities.drops is not set, allowed is ["ALL"].': container({
    capabilities: undefined,
  }),
  'no-capabilities: capabilities.adds is ["NET_ADMIN"], allowed is none.': container({
    capabilities: { drops: ["ALL"], adds: ["NET_ADMIN"] },
  }),
  'no-new-privileges: securityOpts is not set, allowed is ["no-new-privileges=true"].': container({
    securityOpts: undefined,
  }),
  'no-new-privileges: securityOpts is ["no-new-privileges=false"], allowed is ["no-new-privileges=true"].':
    container({ securityOpts: ["no-new-privileges=false"] }),
  'no-new-privileges: securityOpts is ["seccomp=unconfined"], allowed is a profile, or Docker\'s own.':
    container({ securityOpts: ["no-new-privileges", "seccomp=unconfined"] }),
  "limits: memory is not set, allowed is a number of MiB.": container({ memory: undefined }),
  "limits: memory is 0, allowed is a number of MiB.": container({ memory: 0 }),
  "limits: memorySwap is -1, allowed is that of memory.": container({ memorySwap: -1 }),
  "limits: cpuQuota is not set, allowed is a time in each cpuPeriod, or set cpus.": container({
    cpuQuota: undefined,
  }),
  "read-only-root: taskSpec.containerSpec.readOnly is false, allowed is true.": service({
    spec: { readOnly: false },
  }),
  "read-only-root: taskSpec.containerSpec.readOnly is not set, allowed is true.": service({
    spec: { readOnly: undefined },
  }),
  'no-capabilities: taskSpec.containerSpec.capDrops is not set, allowed is ["ALL"].': service({
    spec: { capDrops: undefined },
  }),
  'no-capabilities: taskSpec.containerSpec.capAdds is ["CAP_NET_ADMIN"], allowed is none.': service(
    { spec: { capAdds: ["CAP_NET_ADMIN"] } },
  ),
  "no-new-privileges: taskSpec.containerSpec.privileges.seLinuxContext.disable is true, allowed is false.":
    service({ spec: { privileges: { seLinuxContext: { disable: true } } } }),
  "limits: taskSpec.resources.limits.memoryBytes is not set, allowed is a number of bytes.":
    service({ task: { resources: { limits: { nanoCpus: 1e9 } } } }),
  "limits: taskSpec.resources.limits.nanoCpus is 0, allowed is a number, 1000000000 for one CPU.":
    service({ task: { resources: { limits: { memoryBytes: 2 ** 27, nanoCpus: 0 } } } }),
  'no-host-folders: volumes.hostPath is "/run/a", allowed is volumes.volumeName.': container({
    volumes: [{ hostPath: "/run/a", containerPath: "/a" }],
  }),
  'no-host-folders: mounts.source is "/etc", allowed is type volume or tmpfs.': container({
    mounts: [{ type: "bind", source: "/etc", target: "/host" }],
  }),
  'no-host-folders: taskSpec.containerSpec.mounts.volumeOptions.driverOptions.device is "/etc", allowed is no path of a host.':
    service({
      spec: { mounts: [{ type: "volume", volumeOptions: { driverOptions: { device: "/etc" } } }] },
    }),
  "no-open-ports: publishAllPorts is true, allowed is false.": container({ publishAllPorts: true }),
};

test.each(Object.entries(violations))("%s", (violation, one) => {
  expect(broken(one)).toEqual([violation]);
});

test("a service without limits has neither limit", () => {
  expect(broken(service({ task: { resources: undefined } }))).toHaveLength(2);
});

test("volumes are not host folders", () => {
  const driverOptions = { type: "nfs", device: ":/shared" };
  const mounts = [
    { type: "volume", source: "one", target: "/x", volumeOptions: { driverOptions } },
  ];
  expect(broken(container({ mounts }))).toEqual([]);
  expect(broken(service({ spec: { mounts } }))).toEqual([]);
});

test("only the scheduler mounts the engine's socket, and only without a network", () => {
  const socket = { type: "bind", source: "/var/run/docker.sock", target: "/var/run/docker.sock" };
  const labels = labelled({ "serf.role": "clock" });
  const clock = { labels, networkMode: "none", mounts: [socket] };
  const refused = (source: string) => [
    `no-host-folders: mounts.source is "${source}", allowed is type volume or tmpfs.`,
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

test.each(["0.0.0.0", "::", "", undefined])("a port on %j is open to everybody", (ip) => {
  const shown = ip === undefined ? "not set" : JSON.stringify(ip);
  expect(broken(container(port(ip)))).toEqual([
    `no-open-ports: ports.ip of port 7946 is ${shown}, allowed is one address, such as 127.0.0.1.`,
  ]);
});

test.each(["127.0.0.1", "172.20.20.10"])("a port on %s is not open to everybody", (ip) => {
  expect(broken(container(port(ip)))).toEqual([]);
});

test("only the host's agent is on its host's network", () => {
  expect(broken(container({ networkMode: "host" }))).toEqual([
    'host-namespaces: networkMode is "host", allowed is bridge, for any but the host\'s agent.',
  ]);
  const labels = labelled({ "serf.role": "host" });
  expect(broken(container({ networkMode: "host", labels }))).toEqual([]);
});

test.each(["pidMode", "ipcMode", "usernsMode"])("not even the host's agent has its %s", (mode) => {
  const labels = labelled({ "serf.role": "host" });
  expect(broken(container({ [mode]: "host", labels }))).toEqual([
    `host-namespaces: ${mode} is "host", allowed is the container's own.`,
  ]);
});

test.each(["ingress", "host"])("a service's port is open to everybody, in mode %s", (mode) => {
  const ports = [{ targetPort: 7946, publishedPort: 7946, publishMode: mode }];
  expect(broken(service({ endpointSpec: { ports } }))).toEqual([
    "no-open-ports: endpointSpec.ports is [7946], allowed is none, since Swarm publishes a port on all addresses of " +
      "its nodes.",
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
    const networksAdvanceds = [{ id: unknownValue }, { [key]: "host" }];
    expect(broken(service({ task: { networksAdvanceds }, spec: { labels } }))).toEqual([
      `host-namespaces: taskSpec.networksAdvanceds.${key} is "host", allowed is an overlay network.`,
    ]);
  },
);
