import { describe, expect, test } from "vitest";
import { placeMembers } from "../../../../../lib/cluster/plan/members.ts";
import { namesOf } from "../../../../../lib/naming/names.ts";
import { planSubnet } from "../../../../../lib/docker/subnet.ts";

const group = (name: string, count: number) => ({ name, count, tags: {}, image: {}, on: {} });
const groups = [group("joiner", 2), group("web", 1)];
const common = { groups, subnet: planSubnet("10.9.0.0/24")! };
const nothing = { addresses: new Map(), engines: new Map() };
const names = namesOf("serf", "test");
const isAlone = (resource: string) => resource;
const declare = (recorded: Readonly<Record<string, string>> = {}) => {
  const found = { ...nothing, addresses: new Map(Object.entries(recorded)) };
  const settings = { ...common, engines: [], hostAgent: true };
  return placeMembers(settings, names, found, isAlone).joiners;
};

test("joiners have names and addresses group by group", () => {
  expect(declare()).toEqual([
    { name: "serf-test-joiner-1", id: "joiner-1", address: "10.9.0.3", group: "joiner" },
    { name: "serf-test-joiner-2", id: "joiner-2", address: "10.9.0.4", group: "joiner" },
    { name: "serf-test-web-1", id: "web-1", address: "10.9.0.5", group: "web" },
  ]);
});

test("joiners keep recorded addresses, and never get the seed's", () => {
  const recorded = { "serf-test-web-1": "10.9.0.3", "serf-test-seed": "10.9.0.2" };
  const addresses = declare(recorded).map(({ address }) => address);
  expect(addresses).toEqual(["10.9.0.4", "10.9.0.5", "10.9.0.3"]);
});

describe("on several engines", () => {
  const engines = ["a", "b"].map((name) => ({ name, host: `tcp://${name}:2375`, labels: {} }));
  const found = { ...nothing, engines: new Map([["serf-test-joiner-1", { name: "b" }]]) };
  const members = (hostAgent = true) =>
    placeMembers({ ...common, engines, hostAgent }, names, found, isAlone);

  test("each host has an agent, and each joiner an engine", () => {
    const { hosts, joiners } = members();
    expect(hosts.map(({ name, address, engine }) => [name, address, engine])).toEqual([
      ["serf-test-host-a", "10.9.0.3", "a"],
      ["serf-test-host-b", "10.9.0.4", "b"],
    ]);
    expect(joiners.map(({ id, address, engine }) => [id, address, engine])).toEqual([
      ["joiner-1", "10.9.0.5", "b"],
      ["joiner-2", "10.9.0.6", "a"],
      ["web-1", "10.9.0.7", "a"],
    ]);
  });

  test("hosts may do without", () => {
    expect(members(false).hosts).toEqual([]);
  });
});
