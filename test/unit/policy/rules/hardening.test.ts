import { expect, test } from "vitest";
import { app, appService, broken, container, labelled, service } from "../../support/resources.ts";
import type { ContainerOptions } from "../../../../lib/settings/program/containerOptions.ts";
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
  "not-privileged: privileged must be false, but is true.": container({ privileged: true }),
  'app-privileges: devices must be empty, but is [{"hostPath":"/dev/net/tun"}].': container({
    devices: [{ hostPath: "/dev/net/tun" }],
  }),
  'app-privileges: each of capabilities.adds must be a capability that Docker grants by default, but is "CAP_SYS_ADMIN".':
    container(
      {
        labels: labelled({ "serf.role": "app" }),
        capabilities: { adds: ["CAP_CHOWN", "CAP_SYS_ADMIN"] },
      },
      { urn: "urn:pulumi:dev::serf::serf:cluster:App$docker:index/container:Container::web-1-app" },
    ),
  "read-only-root: readOnly must be true, but is false.": container({ readOnly: false }),
  "read-only-root: readOnly must be true, but is not set.": container({ readOnly: undefined }),
  "read-only-root: readOnly must be true, but is not known before the change.": container({
    readOnly: unknownValue,
  }),
  'no-capabilities: capabilities.drops must be ["ALL"], but is ["CHOWN"].': container({
    capabilities: { drops: ["CHOWN"] },
  }),
  'no-capabilities: capabilities.drops must be ["ALL"], but is not set.': container({
    capabilities: undefined,
  }),
  'no-capabilities: capabilities.adds must be empty, but is ["NET_ADMIN"].': container({
    capabilities: { drops: ["ALL"], adds: ["NET_ADMIN"] },
  }),
  'no-new-privileges: securityOpts must be a list with "no-new-privileges=true", but is not set.':
    container({
      securityOpts: undefined,
    }),
  "limits: memory must be a number of MiB, but is not set.": container({ memory: undefined }),
  "limits: memory must be a number of MiB, but is 0.": container({ memory: 0 }),
  "limits: memorySwap must be that of memory, but is -1.": container({ memorySwap: -1 }),
  "limits: cpuQuota must be a time in each cpuPeriod, or set cpus, but is not set.": container({
    cpuQuota: undefined,
  }),
  "read-only-root: taskSpec.containerSpec.readOnly must be true, but is false.": service({
    spec: { readOnly: false },
  }),
  "read-only-root: taskSpec.containerSpec.readOnly must be true, but is not set.": service({
    spec: { readOnly: undefined },
  }),
  'no-capabilities: taskSpec.containerSpec.capDrops must be ["ALL"], but is not set.': service({
    spec: { capDrops: undefined },
  }),
  'no-capabilities: taskSpec.containerSpec.capAdds must be empty, but is ["CAP_NET_ADMIN"].':
    service({ spec: { capAdds: ["CAP_NET_ADMIN"] } }),
  "no-new-privileges: taskSpec.containerSpec.privileges.seLinuxContext.disable must be unset, but is true.":
    service({ spec: { privileges: { seLinuxContext: { disable: true } } } }),
  "limits: taskSpec.resources.limits.memoryBytes must be a number of bytes, but is not set.":
    service({ task: { resources: { limits: { nanoCpus: 1e9 } } } }),
  "limits: taskSpec.resources.limits.nanoCpus must be a number, 1000000000 for one CPU, but is 0.":
    service({ task: { resources: { limits: { memoryBytes: 2 ** 27, nanoCpus: 0 } } } }),
};

test.each(Object.entries(violations))("%s", (violation, one) => {
  expect(broken(one)).toEqual([violation]);
});

test("a service without limits has neither limit", () => {
  expect(broken(service({ task: { resources: undefined } }))).toHaveLength(2);
});

/** The names of the policies that a resource violates. */
const policiesOf = (resource: StackResource) => [
  ...new Set(broken(resource).map((violation) => violation.split(":")[0])),
];

test.each([
  "no-new-privileges=false",
  "no-new-privileges=0",
  "no-new-privileges:F",
  "seccomp=unconfined",
  'seccomp={"defaultAction":"SCMP_ACT_ALLOW"}',
  "apparmor=permissive",
  "label:disable",
  "label=type:spc_t",
  "disable",
  "writable-cgroups=true",
  "an-option-of-a-later-docker",
])("the security option %s is reported, wherever it stands", (option) => {
  const safe = "no-new-privileges=true";
  for (const securityOpts of [
    [safe, option],
    [option, safe],
  ]) {
    const input = `securityOpts[${securityOpts.indexOf(option)}]`;
    const [violation, ...others] = broken(app({ securityOpts }));
    expect(violation).toContain(`no-new-privileges: ${input} must be`);
    expect(violation).toContain(JSON.stringify(option));
    expect(others).toEqual([]);
  }
  expect(broken(app({ securityOpts: [option] }))).toHaveLength(2);
});

test("Docker's own profiles may be named, but do not replace no-new-privileges", () => {
  const profiles = ["apparmor=docker-default", "seccomp=builtin"];
  expect(broken(app({ securityOpts: ["no-new-privileges:true", ...profiles] }))).toEqual([]);
  expect(policiesOf(app({ securityOpts: profiles }))).toEqual(["no-new-privileges"]);
});

/** The type requires a decision for each option that an app can set: the policy that checks it, or why none has to. */
const appOptions: Record<keyof ContainerOptions, string | readonly [string, unknown]> = {
  capabilities: ["app-privileges", { adds: ["ALL"] }],
  devices: ["app-privileges", [{ hostPath: "/dev/kvm" }]],
  gpus: ["app-privileges", "all"],
  runtime: ["app-privileges", "nvidia"],
  ipcMode: ["host-namespaces", "container:serf-dev-seed"],
  pidMode: ["host-namespaces", "container:serf-dev-seed"],
  privileged: ["not-privileged", true],
  securityOpts: ["no-new-privileges", ["no-new-privileges", "label:disable"]],
  sysctls: "the runtime accepts only parameters of the container's own namespaces",
  groupAdds: "a group has rights only to what is mounted",
  cpuSet: "a limit",
  cpuShares: "a limit",
  shmSize: "a limit",
  ulimits: "a limit",
  readOnly: "a limit",
  dns: "only inside the container",
  dnsOpts: "only inside the container",
  dnsSearches: "only inside the container",
  hosts: "only inside the container",
  stopSignal: "only inside the container",
  tmpfs: "only inside the container",
  workingDir: "only inside the container",
};

test.each(
  Object.entries(appOptions).flatMap(([option, check]) =>
    typeof check === "string" ? [] : [[option, ...check] as const],
  ),
)("an app's %s is checked by %s, which passes no unknown value", (option, policy, unsafe) => {
  for (const value of [unsafe, unknownValue]) {
    expect(policiesOf(app({ [option]: value }))).toEqual([policy]);
  }
});

test.each([
  { deviceRequests: [{ driver: "nvidia", count: -1 }] },
  { deviceCgroupRules: ["b *:* rwm"] },
])("%j gives access to devices", (inputs) => {
  expect(policiesOf(container(inputs))).toEqual(["app-privileges"]);
});

test("an app's service gets only Docker's default capabilities, runtime and SELinux context", () => {
  expect(broken(appService({ spec: { capAdds: ["CAP_CHOWN"] } }))).toEqual([]);
  const capAdds = ["CAP_SYS_ADMIN"];
  expect(policiesOf(appService({ spec: { capAdds } }))).toEqual(["app-privileges"]);
  expect(policiesOf(appService({ task: { runtime: "plugin" } }))).toEqual(["app-privileges"]);
  for (const privileges of [{ seLinuxContext: { type: "spc_t" } }, unknownValue]) {
    expect(policiesOf(appService({ spec: { privileges } }))).toEqual(["no-new-privileges"]);
  }
});

test("a joiner with a workload is treated as an app, and no other container that has the label", () => {
  const labels = labelled({ "serf.role": "joiner", "serf.workload": "nginx:1.29" });
  const inputs = { labels, readOnly: false, capabilities: undefined, memory: undefined };
  const urn = "urn:pulumi:dev::serf::serf:cluster:Joiners$docker:index/container:Container::web-1";
  expect(broken(container(inputs, { urn }))).toEqual([]);
  expect(broken(container({ ...inputs, privileged: true }, { urn }))).toHaveLength(1);
  expect(broken(container({ ...inputs, labels: labelled() }, { urn }))).toHaveLength(3);
  expect(broken(container(inputs))).toHaveLength(3);
});
