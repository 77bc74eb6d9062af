import { describe, expect, test } from "vitest";
import { Generations, plannedGenerations } from "../../../../../lib/cluster/observe/generations.ts";
import type { ObservedCluster } from "../../../../../lib/cluster/observe/observedCluster.ts";
import {
  readRecordedState,
  type RecordedState,
} from "../../../../../lib/cluster/state/recorded.ts";
import { stateResources } from "../../../../../lib/cluster/state/resources.ts";
import type { SwarmFormationInput } from "../../../../../lib/cluster/swarm/convergence.ts";
import type { Inventory } from "../../../../../lib/docker/found.ts";
import { onlyEngine } from "../../../support/engines.ts";
import { emptyInventory } from "../../../support/inventory.ts";

const recorded: RecordedState = {
  ...readRecordedState([]),
  containers: new Map([
    ["seed", "1"],
    ["joiner", "3"],
  ]),
  networks: new Map([["net", "1"]]),
  images: new Map([["serf:1", "9"]]),
  volumes: new Map([["data", "1"]]),
  neighbourTable: "2",
  hostProcess: "4",
  cluster: "6",
  endpoint: "127.0.0.1:32768",
};

const labelled = (generation: string) => ({ "serf.generation": generation, "serf.spec": "spec" });
const container = (name: string, generation: string, changes: object = {}) => ({
  id: name,
  name,
  isRunning: true,
  labels: labelled(generation),
  published: [],
  engine: onlyEngine,
  ...changes,
});
const whole: Inventory = {
  ...emptyInventory,
  containers: [container("seed", "1"), container("joiner", "3")],
  networks: [
    { id: "2", name: "net", labels: labelled("1"), subnets: ["10.9.0.0/24"], engine: onlyEngine },
  ],
  images: [{ id: "3", names: ["serf:1"], labels: labelled("9") }],
  volumes: [{ name: "data", labels: labelled("1"), engine: onlyEngine }],
};
const observation: Partial<ObservedCluster> = {
  host: { name: "host", generation: "4", drift: [] },
  table: "2",
};
const generations = (inventory: Partial<Inventory> = {}, seen: Partial<ObservedCluster> = {}) =>
  new Generations(recorded, {
    ...observation,
    ...seen,
    inventory: { ...whole, ...inventory },
  });

/** All generations, including those of unrecorded objects. */
const all = (of: Generations) => ({
  seed: of.ofContainer("seed"),
  joiner: of.ofContainer("joiner"),
  net: of.ofNetwork("net"),
  image: of.ofImage("serf:1"),
  data: of.ofVolume("data"),
  table: of.ofNeighbourTable,
  host: of.ofHostProcess,
  others: [of.ofContainer("x"), of.ofNetwork("x"), of.ofImage("x"), of.ofVolume("x")],
});
const kept = {
  seed: "1",
  joiner: "3",
  net: "1",
  image: "9",
  data: "1",
  table: "2",
  host: "4",
  others: ["1", "1", "1", "1"],
};
const edit = { what: "memory", expected: "1", found: "2" };

describe("a generation", () => {
  test("is the recorded one for what exists, and the first for what is new", () => {
    expect(all(generations())).toEqual(kept);
  });

  test.each<[string, Partial<Inventory>, Partial<ObservedCluster>, object]>([
    ["a container is missing", { containers: [container("seed", "1")] }, {}, { joiner: "4" }],
    [
      "a container does not run",
      { containers: [container("seed", "1", { isRunning: false }), container("joiner", "3")] },
      {},
      { seed: "2" },
    ],
    ["a container was edited", {}, { drifted: new Map([["joiner", [edit]]]) }, { joiner: "4" }],
    [
      "a container has no generation",
      { containers: [container("seed", "1", { labels: {} }), container("joiner", "3")] },
      {},
      { seed: "2" },
    ],
    [
      "a container has an older generation",
      { containers: [container("seed", "1"), container("joiner", "2")] },
      {},
      { joiner: "4" },
    ],
    ["the network is missing", { networks: [] }, {}, { net: "2" }],
    ["the image is missing", { images: [] }, {}, { image: "10" }],
    ["the volume is missing", { volumes: [] }, {}, { data: "2" }],
    ["the neighbour table has become too small", {}, { table: undefined }, { table: "3" }],
    ["the host agent is dead", {}, { host: undefined }, { host: "5" }],
    [
      "the host agent has a fault",
      {},
      { host: { name: "host", generation: "4", drift: [edit] } },
      { host: "5" },
    ],
    [
      "the host agent was started with another generation",
      {},
      { host: { name: "host", generation: "3", drift: [] } },
      { host: "5" },
    ],
  ])("is incremented only for the affected object when %s", (_, inventory, seen, changes) => {
    expect(all(generations(inventory, seen))).toEqual({ ...kept, ...changes });
  });

  test("is the first for what is not recorded, whatever is found", () => {
    const found = { inventory: { ...whole, containers: [container("x", "7")] }, ...observation };
    expect(new Generations(readRecordedState([]), found).ofContainer("x")).toBe("1");
  });

  test("of a Swarm's cluster is incremented if its members do not see each other", () => {
    const formation: SwarmFormationInput = {
      services: [],
      network: "net",
      timeout: 60,
      profile: "lan",
      labels: { "serf.project": "serf", "serf.stack": "test" },
      revisions: [],
      generation: "2",
    };
    const of = (look: Partial<ObservedCluster>) =>
      new Generations({ ...recorded, formation }, { inventory: whole, ...look }).ofFormation;
    expect([of({ hasFormed: true }), of({ hasFormed: false }), of({})]).toEqual(["2", "3", "2"]);
    expect(generations().ofFormation).toBe("1");
  });

  test("is not incremented twice when the intervening deployment did not get that far", () => {
    const later: RecordedState = { ...recorded, containers: new Map([["joiner", "4"]]) };
    const look = { inventory: { ...whole, containers: [container("joiner", "3")] } };
    expect(new Generations(later, look).ofContainer("joiner")).toBe("5");
  });

  test("is the recorded one without an observation", () => {
    const offline = new Generations(recorded);
    expect(offline.isOffline).toBe(true);
    expect(all(offline)).toEqual(kept);
    expect(offline.ofCluster([], { gossipKey: "any", rpcToken: "any" })).toBe("6");
    expect(generations().isOffline).toBe(false);
  });
});

test("only a running container counts as running; without an observation, a recorded one", () => {
  const stopped = { containers: [container("seed", "1", { isRunning: false })] };
  expect([generations().runs("seed"), generations().runs("x")]).toEqual([true, false]);
  expect(generations(stopped).runs("seed")).toBe(false);
  const offline = new Generations(recorded);
  expect([offline.runs("seed"), offline.runs("x")]).toEqual([true, false]);
});

test("a running member is replaced if its description changed or it has drifted, and no other", () => {
  const isReplaced = (spec: string, ...seen: Parameters<typeof generations>) =>
    generations(...seen).isReplaced("seed", spec);
  expect(isReplaced("spec")).toBe(false);
  expect(isReplaced("other")).toBe(true);
  expect(isReplaced("spec", {}, { drifted: new Map([["seed", [edit]]]) })).toBe(true);
  const stopped = { containers: [container("seed", "1", { isRunning: false })] };
  expect(isReplaced("other", stopped)).toBe(false);
  expect(isReplaced("other", { containers: [] })).toBe(false);
});

test("a volume of the stack that has no generation is used as it is, also once the state has it", () => {
  const inventory = { ...whole, volumes: [{ name: "rows", labels: {}, engine: onlyEngine }] };
  for (const volumes of [new Map<string, string>(), new Map([["rows", ""]])]) {
    expect(
      new Generations({ ...recorded, volumes }, { inventory }).ofVolume("rows"),
    ).toBeUndefined();
  }
});

describe("a saved plan that replaces a member", () => {
  const type = "docker:index/container:Container";
  const urn = `urn:pulumi:dev::serf::serf:cluster:Joiners$${type}::joiner-1`;
  const state = {
    ...recorded,
    resources: stateResources([{ urn, type, outputs: { name: "joiner" } }]),
  };

  function applying(generation: string, isRunning: boolean): Generations {
    const labels = [{ label: "serf.generation", value: generation }];
    const plan = { resourcePlans: { [urn]: { goal: { inputDiff: { updates: { labels } } } } } };
    const containers = [
      container("seed", "1", { isRunning }),
      container("joiner", "3", { isRunning }),
    ];
    const found = { inventory: { ...whole, containers } };
    return new Generations(state, found, plannedGenerations(plan, state));
  }

  test.each([
    ["3", false],
    ["4", true],
  ])("gives it generation %s, although it now runs: %s", (generation, isRunning) => {
    expect(applying(generation, isRunning).ofContainer("joiner")).toBe(generation);
  });

  test("does not hide that another member is down", () => {
    expect(applying("3", false).ofContainer("seed")).toBe("2");
  });

  test("cannot give it any other text", () => {
    expect(applying("x", true).ofContainer("joiner")).toBe("3");
  });
});
