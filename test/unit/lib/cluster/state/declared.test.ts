import { expect, test } from "vitest";
import { readRecordedState } from "../../../../../lib/cluster/state/recorded.ts";
import { resources, volumes } from "../../../support/deployed.ts";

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
      fleets: [{ group: "seed" }, { group: "joiner" }],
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
    host: undefined,
    keyRotation: 0,
    expected: undefined,
    storage: undefined,
  });
});
