import { expect, test } from "vitest";
import { recordedPortsOf, settledPorts } from "../../../../../lib/cluster/containers/ports.ts";
import { containerType } from "../../../../../lib/naming/resourceTypes.ts";

const at = (...ports: readonly number[]) =>
  ports.map((external) => ({ internal: 80, external, ip: "127.0.0.1", protocol: "tcp" as const }));

test.for([
  ["the same in another order", at(82, 81), true, ["ports"]],
  ["the same, but does not run", at(82, 81), false, []],
  ["others", at(81, 83), true, []],
  ["none", null, true, []],
] as const)("the ports of a container that has %s", ([, ports, isRunning, ignored]) => {
  const resources = [{ urn: "web", type: containerType, outputs: { name: "web", ports } }];
  const recorded = recordedPortsOf({ recorded: { resources }, runs: () => isRunning }, "web");
  expect(settledPorts(at(81, 82), recorded)).toEqual(ignored);
});
