import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { networkInterfaces } from "node:os";
import { describe, expect, onTestFinished, test } from "vitest";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { namesOf } from "../../../../../lib/naming/names.ts";
import { planSubnet } from "../../../../../lib/docker/subnet.ts";
import {
  gossipPortErrors,
  replacedObjects,
  subnetErrors,
} from "../../../../../lib/cluster/preflight/singleEngine.ts";
import { readRecordedState } from "../../../../../lib/cluster/state/recorded.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { onlyEngine } from "../../../support/engines.ts";
import { emptyInventory, facts } from "../../../support/inventory.ts";
import { place } from "../../../support/settings.ts";

const names = namesOf("serf", "test");
const labels = labelsOf("serf", "test");
const generation = (value: string) => ({ ...labels, "serf.generation": value });
const { data } = names.volumes;

const resource = (type: string, name: string) => ({
  urn: `urn:pulumi:test::serf::${type}::${name}`,
  type,
  outputs: { name, labels: [{ label: "serf.generation", value: "1" }] },
});
const recorded = readRecordedState([
  resource("docker:index/network:Network", names.network),
  resource("docker:index/volume:Volume", data),
]);

/** What an `up` with this subnet replaces of a stack in 10.9.0.0/24. */
function replaced(subnet: string, network = "1", volume = "1", state = recorded) {
  const inventory = {
    ...emptyInventory,
    networks: [
      {
        id: "1",
        name: names.network,
        labels: generation(network),
        subnets: ["10.9.0.0/24"],
        engine: onlyEngine,
      },
      { id: "2", name: "bridge", labels: {}, subnets: ["10.8.0.0/24"], engine: onlyEngine },
    ],
    volumes: [{ name: data, labels: generation(volume), engine: onlyEngine }],
  };
  const settings = parseSettings({ subnet }, place);
  return replacedObjects({ settings, names, recorded: state }, inventory);
}

test("a new subnet replaces the network, and a new generation replaces whatever carries it", () => {
  const networks = [names.network];
  expect(replaced("10.9.0.0/24")).toEqual({ networks: [], volumes: [] });
  expect(replaced("10.7.0.0/24")).toEqual({ networks, volumes: [] });
  expect(replaced("10.9.0.0/24", "2", "2")).toEqual({ networks, volumes: [data] });
});

test("what is not in the state is not replaced", () => {
  expect(replaced("10.7.0.0/24", "2", "2", readRecordedState([]))).toEqual({
    networks: [],
    volumes: [],
  });
});

test("a restarting container excuses a gossip port in use only if it publishes that port", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const settings = parseSettings({ gossipPort: String(port) }, place);
  const seed = {
    id: "1",
    name: names.seed,
    labels,
    engine: onlyEngine,
    isRunning: false,
    state: "restarting",
  };
  const errorsWith = (published: string[]) =>
    gossipPortErrors(settings, [{ ...seed, published }], { isHere: true, info: facts });
  expect(await errorsWith([`127.0.0.1:${port}/tcp`, `127.0.0.1:${port}/udp`])).toEqual([]);
  expect(await errorsWith([])).toEqual([expect.stringMatching(/^gossipPort .* is in use/)]);
});

describe("a subnet", () => {
  const owner = { labels, recorded: new Set(["2"]) };
  const [loopback] = Object.entries(networkInterfaces()).find(([, addresses]) =>
    addresses?.some(({ address }) => address === "127.0.0.1"),
  )!;
  const others = [
    { id: "1", name: "other", labels: {}, subnets: ["127.0.0.0/16"], engine: onlyEngine },
  ];
  const errors = (gateway: string, isHere = true, networks = [] as typeof others) => {
    const subnet = { ...planSubnet("10.9.0.0/24")!, cidr: "127.0.0.0/24", gateway };
    const settings = { ...parseSettings({}, place), subnet };
    return subnetErrors({ settings, names, owner }, networks, isHere);
  };
  const sentence = (taken: string) =>
    `subnet is 127.0.0.0/24, which overlaps ${taken}; choose a free one, for example \`pulumi config set subnet 172.31.0.0/24\``;

  test("must not have the address of one of the host's interfaces, except its own bridge", () => {
    expect(errors("127.0.0.9")).toEqual([sentence(`the host's interface ${loopback} (127.0.0.1)`)]);
    expect(errors("127.0.0.1")).toEqual([]);
  });

  test("may have that of the bridge which it replaces, but not that of an app's network", () => {
    const own = { id: "2", labels, subnets: ["127.0.0.0/28"], engine: onlyEngine };
    expect(errors("127.0.0.9", true, [{ ...own, name: names.network }])).toEqual([]);
    expect(errors("127.0.0.9", true, [{ ...own, name: `${names.network}-db` }])).toHaveLength(1);
  });

  test("may have it if the engine is on another host", () => {
    expect(errors("127.0.0.9", false)).toEqual([]);
  });

  test("must not overlap a Docker network, whose bridge is not reported separately", () => {
    expect(errors("127.0.0.9", true, others)).toEqual([
      sentence("the Docker network other (127.0.0.0/16)"),
    ]);
  });
});
