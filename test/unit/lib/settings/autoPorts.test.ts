import { expect, test } from "vitest";
import { allocationIn } from "../../../../lib/cluster/state/addresses.ts";
import { labelList, labelsOf, ownershipLabels } from "../../../../lib/naming/labels.ts";
import { serviceConfigType, volumeType } from "../../../../lib/naming/resourceTypes.ts";
import { publishedPorts } from "../../../../lib/settings/program/publishedPorts.ts";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import type { DeploymentFacts, Settings } from "../../../../lib/settings/types.ts";
import { randomNumbers } from "../../../support/random.ts";

function settingsWith(ports: readonly string[], facts: Partial<DeploymentFacts> = {}): Settings {
  const groups = {
    web: { count: 1, app: { image: "web", port: 80, host: "shop.example", ports } },
    db: { count: 1, app: { image: "db", port: 5432, tcp: "auto" } },
    dns: { count: 1, workload: { image: "dns", ports: ["0.0.0.0:auto:53/udp"] } },
  };
  const balancer = { port: "auto", tls: { port: "auto", email: "ops@shop.example" } };
  return parseSettings(
    {
      groups: JSON.stringify(groups),
      balancer: JSON.stringify(balancer),
      handlers: JSON.stringify({ load: false }),
    },
    { stack: "pr-12", platform: "linux", handlerFiles: [], ...facts },
  );
}

test("each auto port is one that neither the host nor the stack uses", () => {
  const taken = { subnets: [], ports: new Set([26_023]) };
  const { balancer, groups } = settingsWith(["26025:21", "auto:22"], { taken });
  expect([balancer!.port, balancer!.tls!.port]).toEqual([26_024, 26_026]);
  expect(groups.find(({ name }) => name === "db")!.app!.tcp).toBe(26_028);
  expect(publishedPorts(groups)).toMatchObject([
    { port: 26_025, internal: 21 },
    { port: 26_027, internal: 22, address: "127.0.0.1" },
    { port: 26_029, internal: 53, address: "0.0.0.0", protocol: "udp" },
  ]);
});

test.each([volumeType, serviceConfigType])(
  "ports recorded in a %s survive any edit of the list",
  (type) => {
    const random = randomNumbers(1);
    let { autoPorts } = settingsWith([]);
    for (let round = 0; round < 40; round++) {
      const record = { owner: "ci", backend: undefined, ttl: undefined, autoPorts };
      const labels = labelList(ownershipLabels(labelsOf("serf", "pr-12"), record));
      const recorded = allocationIn((wanted) => (wanted === type ? [{ labels }] : []));
      const ports = ["auto:1", "auto:1/udp", "auto:2", "auto:3"]
        .filter(() => random() < 0.6)
        .sort(() => random() - 0.5);
      // Only the kernel of a local engine reports the stack's own ports.
      const taken = { subnets: [], ports: new Set(round % 2 ? Object.values(autoPorts) : []) };
      const next = settingsWith(ports, { recorded, taken }).autoPorts;
      expect({ ...autoPorts, ...next }).toMatchObject(autoPorts);
      expect(new Set(Object.values(next)).size).toBe(4 + ports.length);
      autoPorts = next;
    }
  },
);

test.each(["0:22", "22:auto", "auto", "any:22"])("%s is no entry of ports", (entry) => {
  expect(() => settingsWith([entry])).toThrow("groups.web.app.ports[0] must be");
});
