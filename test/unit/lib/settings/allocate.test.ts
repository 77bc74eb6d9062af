import { describe, expect, test } from "vitest";
import {
  allocate,
  noUsedAddresses,
  mergeUsedAddresses,
  type Wanted,
  portPools,
  subnetPool,
} from "../../../../lib/settings/allocate.ts";
import { overlaps, planSubnet } from "../../../../lib/docker/subnet.ts";

const automatic: Wanted = { subnet: "auto", gossipPort: "auto", rpcPort: "auto" };
const place = { stack: "pr-12", joiners: 3, instances: 0, recorded: {}, taken: noUsedAddresses };

function choice(where: Partial<typeof place> | object = {}, wanted: Partial<Wanted> = {}) {
  const { subnet, gossipPort, rpcPort } = allocate(
    { ...automatic, ...wanted },
    { ...place, ...where },
  );
  return [subnet.cidr, gossipPort, rpcPort];
}

test("the stack's name alone decides when nothing is in use", () => {
  expect(choice()).toEqual(["10.83.6.0/24", 23006, 24006]);
  expect(choice()).toEqual(choice());
  expect(choice({ stack: "pr-13" })).toEqual(["10.83.52.0/24", 23052, 24052]);
});

test("stacks with similar names are spread over the pools", () => {
  const stacks = Array.from({ length: 100 }, (_, index) => `pr-${index}`);
  const subnets = new Set(stacks.map((stack) => choice({ stack })[0]));
  expect(subnets.size).toBeGreaterThan(75);
});

test("values in use are skipped, each independently", () => {
  const taken = { subnets: ["10.83.6.0/25", "10.83.7.128/30"], ports: new Set([23006, 24007]) };
  expect(choice({ taken })).toEqual(["10.83.8.0/24", 23007, 24006]);
});

test("the search wraps around to the start of the pools", () => {
  const ports = portPools.gossipPort.filter((port) => port !== 23003);
  const subnets = ["10.83.6.0/23", "10.83.8.0/21", "10.83.16.0/20", "10.83.32.0/19"];
  const rest = ["10.83.64.0/18", "10.83.128.0/17"];
  const taken = { subnets: [...subnets, ...rest], ports: new Set(ports) };
  expect(choice({ taken })).toEqual(["10.83.0.0/24", 23003, 24006]);
});

test("if everything is in use, the stack's own slot is chosen and then reported as taken", () => {
  const taken = { subnets: [subnetPool], ports: new Set(Object.values(portPools).flat()) };
  expect(choice({ taken })).toEqual(choice());
});

describe("what the state records", () => {
  const recorded = { subnet: "10.9.0.0/24", gossipPort: 7946, rpcPort: 7373 };

  test("stays, whatever is taken", () => {
    const taken = { subnets: ["10.9.0.0/24"], ports: new Set([7946, 7373]) };
    expect(choice({ recorded, taken })).toEqual(["10.9.0.0/24", 7946, 7373]);
    expect(choice({ recorded: { rpcPort: 7373 } })).toEqual(["10.83.6.0/24", 23006, 7373]);
  });

  test("yields to configured values", () => {
    const wanted = { subnet: planSubnet("10.1.0.0/24")!, gossipPort: 1, rpcPort: 2 };
    expect(choice({ recorded }, wanted)).toEqual(["10.1.0.0/24", 1, 2]);
  });

  test("is not a subnet that no stack can have", () => {
    expect(choice({ recorded: { subnet: "8.8.8.0/24" } })).toEqual(choice());
  });
});

test.each([
  [221, "10.83.6.0/24"],
  [222, "10.83.6.0/23"],
  [1000, "10.83.0.0/21"],
  // Refused for another reason, but not by an exception.
  [1e6, "10.83.0.0/16"],
])("the subnet has room for %i joiners", (joiners, cidr) => {
  expect(choice({ joiners })[0]).toBe(cidr);
});

test("the pool overlaps neither Docker's pools nor another stack in this folder", () => {
  const others = ["172.16.0.0/12", "192.168.0.0/16", "10.213.0.0/16"];
  expect(others.filter((other) => overlaps(subnetPool, other))).toEqual([]);
});

test("what is taken adds up", () => {
  const one = { subnets: ["10.0.0.0/24"], ports: new Set([1, 2]) };
  const other = { subnets: ["10.0.1.0/24"], ports: new Set([2, 3]) };
  expect(mergeUsedAddresses(one, other)).toEqual({
    subnets: ["10.0.0.0/24", "10.0.1.0/24"],
    ports: new Set([1, 2, 3]),
  });
});
