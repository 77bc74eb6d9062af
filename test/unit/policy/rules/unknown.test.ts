// A preview that does not know a value must not pass what the deployed stack violates.
import { expect, test } from "vitest";
import {
  neighbourTableType,
  networkType,
  serviceConfigType,
  volumeType,
} from "../../../../lib/naming/resourceTypes.ts";
import { stackRules } from "../../../../policy/rules/all.ts";
import { type StackResource, unknownValue } from "../../../../policy/rules/rule.ts";
import { withEachValueReplaced } from "../../support/replacedValues.ts";
import {
  app,
  appService,
  broken,
  command,
  container,
  image,
  keyring,
  labelled,
  resource,
  service,
} from "../../support/resources.ts";

function violatedPolicies(resources: readonly StackResource[]): string[] {
  const settings = { maxMembers: 1, entries: 1 };
  return [
    ...resources.flatMap((one) => broken(one).map((violation) => violation.split(":")[0]!)),
    ...stackRules.flatMap(({ name, check }) => (check(resources, settings).length > 0 ? name : [])),
  ];
}

const device = { volumeOptions: { driverOptions: { device: "/etc" } } };
const onEngine = container({ labels: labelled({ "serf.role": "joiner", "serf.engine": "a" }) });
const writer = command("storage", { environment: { SERF_CONFIGURATIONS: "{}" }, stdin: "{}" });

// The exceptions, for the names and IDs that Docker assigns, are in isolation.test.ts.
test.each<[string, StackResource, ...StackResource[]]>([
  ["not-privileged", app({ privileged: true })],
  ["read-only-root", service({ spec: { readOnly: false } })],
  ["no-capabilities", container({ capabilities: { drops: ["ALL"], adds: ["SYS_ADMIN"] } })],
  ["app-privileges", app({ capabilities: { adds: ["SYS_ADMIN"] } })],
  ["app-privileges", appService({ spec: { capAdds: ["SYS_ADMIN"] } })],
  ["app-privileges", appService({ task: { runtime: "plugin" } })],
  ["no-new-privileges", app({ securityOpts: ["no-new-privileges", "label:disable"] })],
  ["no-new-privileges", service({ spec: { privileges: { seLinuxContext: { disable: true } } } })],
  ["limits", container({ memorySwap: -1 })],
  ["no-host-folders", container({ volumes: [{ hostPath: "/etc" }] })],
  ["no-host-folders", app({ mounts: [{ type: "volume", ...device }] })],
  ["no-host-folders", appService({ spec: { mounts: [{ type: "bind", source: "/etc" }] } })],
  ["no-host-folders", resource(volumeType, "data", { driverOpts: { device: "/etc" } })],
  ["no-open-ports", app({ ports: [{ internal: 80, ip: "0.0.0.0" }] })],
  ["no-open-ports", service({ endpointSpec: { ports: [{ targetPort: 80 }] } })],
  ["host-namespaces", app({ pidMode: "host" })],
  ["host-namespaces", resource(networkType, "network", { driver: "macvlan" })],
  ["no-secret-in-environment", container({ envs: ["RPC_TOKEN=hunter2"] })],
  ["no-secret-in-environment", container({ command: ["--token", "hunter2"] })],
  ["no-secret-in-environment", service({ spec: { env: { A: '{"token":"hunter2"}' } } })],
  ["no-secret-in-environment", service({ spec: { args: ["--token=hunter2"] } })],
  ["no-secret-in-environment", command("one", { environment: { A: '{"token":"hunter2"}' } })],
  ["no-secret-in-environment", command("one", { create: "start --token hunter2" })],
  ["no-secret-in-environment", resource(serviceConfigType, "one", { data: btoa("TOKEN=a") })],
  ["labelled", container({ labels: labelled({ "serf.stack": "other" }) })],
  ["pinned-images", container({ image: "busybox" })],
  ["pinned-images", image({ name: "busybox", build: undefined })],
  ["pinned-images", service({ spec: { image: "busybox" } })],
  ["encrypted-gossip", writer, container()],
  ["encrypted-gossip", keyring({ data: btoa("[]") }), service()],
  ["member-limit", container(), container()],
  ["member-limit", service()],
  ["neighbour-table", onEngine, onEngine],
  ["neighbour-table", resource(neighbourTableType, "table", { entries: 1 }), onEngine, onEngine],
])("%s stays violated whichever value is unknown, case %#", (policy, one, ...others) => {
  for (const inputs of [one.inputs, ...withEachValueReplaced(one.inputs, unknownValue)]) {
    const shown = JSON.stringify(inputs, (_, value: unknown) =>
      value === unknownValue ? "UNKNOWN" : value,
    );
    const violated = violatedPolicies([{ ...one, inputs } as StackResource, ...others]);
    // Where it cannot search for secrets, a policy of its own says so.
    const isUnsearchable =
      policy === "no-secret-in-environment" && inputs !== one.inputs && !violated.includes(policy);
    expect(violated, shown).toContain(isUnsearchable ? "known-environment" : policy);
  }
});
