import { expect, test } from "vitest";
import { readRecordedState } from "../../../../../lib/cluster/state/recorded.ts";
import { commandType } from "../../../../../lib/naming/resourceTypes.ts";
import { resources, volumes } from "../../../support/deployed.ts";
import { urnOf } from "../../../support/urns.ts";

test("the last `up` is read from the state's containers, files and members", () => {
  const declared = readRecordedState(resources).declared;
  expect(declared).toMatchObject({
    host: { name: "serf-test-host", generation: "3", rpcPort: 7373 },
    expected: [{ name: "serf-test-seed" }],
    storage: {
      generation: "6",
      volumes,
      gossipKey: "key",
      rpcToken: "token",
      groupConfigs: [{ group: "seed" }, { group: "joiner" }],
    },
  });
  const { agents, containers, images } = declared;
  expect([...agents.keys()]).toEqual(["serf-test-seed", "serf-test-joiner-1"]);
  expect(containers.map(({ id }) => id)).toEqual(["seed-id", "joiner-id"]);
  expect(images).toEqual(["serf-test:1"]);
});

test("a container that awaits its deletion is not declared", () => {
  const replaced = resources.map((resource) => ({
    ...resource,
    delete: resource.id === "joiner-id",
  }));
  const { containers } = readRecordedState(replaced).declared;
  expect(containers.map(({ id }) => id)).toEqual(["seed-id"]);
});

test("an empty state has no last `up`", () => {
  expect(readRecordedState([]).declared).toEqual({
    containers: [],
    networks: [],
    volumes: [],
    images: [],
    agents: new Map(),
    hasEarlierImage: false,
    host: undefined,
    keyRotation: 0,
    expected: undefined,
    storage: undefined,
    storages: new Map(),
  });
});

test("after a failed convergence check, members are expected to have the tags that were written", () => {
  const command = (name: string, inputs: object) => ({
    urn: urnOf(commandType, name),
    type: commandType,
    inputs: { ...inputs },
  });
  const web = {
    name: "web-1",
    memberName: "web-1.s1",
    tags: { role: "web", a: "1", endpoint: "e" },
  };
  const others = ["host", "removed"].map((role) => ({ name: role, tags: { role } }));
  const groupConfigs = [{ group: "web", tags: { role: "web", b: "2" } }];
  const { expected } = readRecordedState([
    command("convergence", { stdin: JSON.stringify({ expected: [web, ...others] }) }),
    command("joiners", {
      environment: { SERF_CONFIGURATIONS: JSON.stringify({ fleets: groupConfigs }) },
    }),
    command("host", { stdin: JSON.stringify({ tags: { role: "host", b: "2" } }) }),
  ]).declared;
  expect(expected?.map(({ tags }) => tags)).toEqual([
    { role: "web", b: "2", endpoint: "e" },
    { role: "host", b: "2" },
    { role: "removed" },
  ]);
});

test("the program, which gets only outputs, knows what the commands have written", () => {
  const asOutputs = resources.map(({ inputs, ...resource }) => ({
    ...resource,
    outputs: inputs ?? {},
  }));
  const { storage } = readRecordedState(asOutputs).declared;
  expect(storage?.groupConfigs).toHaveLength(2);
  expect(storage).toEqual(readRecordedState(resources).declared.storage);
});
