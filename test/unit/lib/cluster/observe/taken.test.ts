import { expect, test } from "vitest";
import { noUsedAddresses } from "../../../../../lib/settings/allocate.ts";
import { usedAddressesIn } from "../../../../../lib/cluster/observe/taken.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { onlyEngine } from "../../../support/engines.ts";

const own = labelsOf("serf", "pr-12", "own");
const owner = { labels: own, recorded: new Set<string>() };
const other = labelsOf("serf", "pr-13");
const container = (labels: Record<string, string>, published: readonly string[]) => ({
  id: "1",
  name: "one",
  isRunning: true,
  labels,
  published,
  engine: onlyEngine,
});
const network = (labels: Record<string, string>, ...subnets: readonly string[]) => ({
  id: "1",
  name: "one",
  labels,
  subnets,
  engine: onlyEngine,
});

test("subnets and ports of others are taken, but not the stack's own", () => {
  const taken = usedAddressesIn(
    {
      containers: [
        container(own, ["127.0.0.1:23001/tcp"]),
        container({}, ["0.0.0.0:23002/tcp", ":::23003/udp"]),
      ],
      networks: [
        network(own, "10.83.1.0/24"),
        network(other, "10.83.2.0/24"),
        network({}, "172.17.0.0/16", "fd00::/64"),
      ],
      volumes: [
        { engine: onlyEngine, name: "a", labels: { ...own, "serf.ports": "23001,24001" } },
        { engine: onlyEngine, name: "b", labels: { ...other, "serf.ports": "23004,24004" } },
        { engine: onlyEngine, name: "c", labels: other },
        {
          engine: onlyEngine,
          name: "d",
          labels: { ...other, "serf.auto-ports": '{"groups.git 22/tcp":26004}' },
        },
      ],
      host: noUsedAddresses,
    },
    owner,
  );
  expect(taken).toEqual({
    subnets: ["10.83.2.0/24", "172.17.0.0/16", "fd00::/64"],
    ports: new Set([23002, 23003, 23004, 24004, 26004]),
  });
});

test("the host's routes and ports are taken, but not a route that contains the whole pool", () => {
  const nothing = { containers: [], networks: [], volumes: [] };
  const subnets = ["0.0.0.0/0", "10.0.0.0/8", "10.83.0.0/16", "10.83.7.0/24"];
  const host = { subnets, ports: new Set([22]) };
  expect(usedAddressesIn({ ...nothing, host }, owner)).toEqual({
    subnets: ["10.83.7.0/24"],
    ports: new Set([22]),
  });
});
