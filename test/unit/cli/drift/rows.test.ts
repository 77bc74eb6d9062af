import { expect, test } from "vitest";
import { swarmRows } from "../../../../cli/drift/swarmRows.ts";
import {
  engineRows,
  keyRows,
  membershipRows,
  unfinishedEventRows,
} from "../../../../cli/drift/rows.ts";
import { groupConfig } from "../../../../lib/serf/config.ts";
import { sealFile, createSeal } from "../../../../lib/serf/keyring.ts";
import type { AgentContainer } from "../../../../lib/cluster/containers/description.ts";
import type { ObservedCluster } from "../../../../lib/cluster/observe/observedCluster.ts";
import type { Inventory } from "../../../../lib/docker/found.ts";
import { containerView } from "../../../../lib/cluster/membership/views.ts";
import { readRecordedState } from "../../../../lib/cluster/state/recorded.ts";
import { configOf, joiner, resources, seed, volumes } from "../../support/deployed.ts";
import { onlyEngine } from "../../support/engines.ts";
import { emptyInventory } from "../../support/inventory.ts";
import { stateOf, types } from "../../support/mocks.ts";

const declared = readRecordedState(resources).declared;
const files = new Map([
  ["seed.json", groupConfig(configOf("seed"), "token")],
  ["joiner.json", groupConfig(configOf("joiner"), "token")],
  ["rpc-token", "token"],
  ["keyring", '["key"]\n'],
]);
files.set(sealFile("members"), createSeal(files, ["seed.json", "rpc-token", "keyring"], "6"));
files.set(sealFile("joiners"), createSeal(files, ["joiner.json"], "6"));
const running = (id: string, { name }: AgentContainer) => ({
  id,
  name,
  isRunning: true,
  labels: {},
  published: [],
  engine: onlyEngine,
});
const found: Inventory = {
  ...emptyInventory,
  containers: [running("seed-id", seed), running("joiner-id", joiner)],
  networks: [
    { id: "net-id", name: "serf-test", labels: {}, subnets: ["10.9.0.0/24"], engine: onlyEngine },
  ],
  images: [{ id: "sha", names: ["serf-test:1"], labels: {} }],
  volumes: [{ name: volumes.config, labels: {}, engine: onlyEngine }],
};
const whole: ObservedCluster = {
  inventory: found,
  files,
  members: [{ name: "serf-test-seed", address: "10.9.0.2", status: "alive", tags: {} }],
  host: { name: "serf-test-host", generation: "3", drift: [] },
};
const keys = { members: 1, answered: 1, failures: [], keys: new Map([["key", 1]]) };

test("there are no rows when everything is as recorded", () => {
  expect(engineRows(declared, whole)).toEqual([]);
  expect(membershipRows(declared, whole)).toEqual([]);
  expect(keyRows(declared, whole, keys)).toEqual([]);
});

test("a deleted data volume gets a row, also if a refresh has dropped it from the state", () => {
  expect(engineRows(declared, whole, true, ["serf-test-db-1-data"])).toMatchObject([
    { what: "volume serf-test-db-1-data", declared: "present, with data", found: "removed" },
  ]);
});

const only = (changes: Partial<Inventory>, observation: Partial<ObservedCluster> = {}) =>
  engineRows(declared, { ...whole, ...observation, inventory: { ...found, ...changes } }).map(
    ({ what, declared, found: now }) => `${what}: ${declared}, ${now}`,
  );

test("each missing or changed object gets a row", () => {
  const [seed, other] = found.containers;
  expect(only({ containers: [other!] })).toEqual(["container serf-test-seed: running, removed"]);
  expect(only({ containers: [{ ...seed!, id: "x" }, other!] })).toEqual([
    "container serf-test-seed: running, another container with that name",
  ]);
  const stopped = { ...other!, isRunning: false, state: "exited" };
  expect(only({ containers: [seed!, stopped] })).toEqual([
    "container serf-test-joiner-1: running, exited",
  ]);
  expect(only({ networks: [] })).toEqual(["network serf-test: 10.9.0.0/24, removed"]);
  expect(only({ volumes: [] })).toEqual(["volume serf-test-config: present, removed"]);
  expect(only({ images: [] })).toEqual(["image serf-test:1: present, removed"]);
  expect(only({}, { host: undefined })).toEqual(["host's agent serf-test-host: running, dead"]);
  const drifted = new Map([["serf-test-seed", [{ what: "memory", expected: "1", found: "2" }]]]);
  expect(only({}, { drifted })).toEqual(["container serf-test-seed: memory: 1, 2"]);
  expect(only({}, { files: new Map([...files, ["keyring", "[]"]]) })).toEqual([
    "file keyring in serf-test-config: as written, changed",
  ]);
  expect(only({}, { files: new Map([...files, ["joiner.json", "{}"]]) })).toEqual([
    "file joiner.json in serf-test-config: as written, changed",
  ]);
  const older = new Map([...files, [sealFile("joiners"), createSeal(files, ["joiner.json"], "5")]]);
  expect(only({}, { files: older })).toEqual([
    "file seal in serf-test-config: as written, changed",
  ]);
  // A file of a group that was removed from the configuration.
  expect(only({}, { files: new Map([...files, ["x.json", ""]]) })).toEqual([]);
});

test("files that a killed `up` has written and sealed differ from the state", () => {
  const abandoned = new Map([...files, ["joiner.events", '[{"name":"deploy"}]']]);
  const names = ["joiner.json", "joiner.events"];
  abandoned.set(sealFile("joiners"), createSeal(abandoned, names, "6"));
  expect(only({}, { files: abandoned })).toEqual([
    "file joiner.events in serf-test-config: as written, changed",
  ]);
  // An earlier version may have written them so.
  const earlier = { ...declared, hasEarlierImage: true };
  expect(engineRows(earlier, { ...whole, files: abandoned })).toEqual([]);
});

test("files that a killed `up` has written on the second engine differ, although the first has recorded them", () => {
  const written = (engine: string, tags: object) => {
    const fleets = [{ ...configOf("seed"), tags }];
    const input = { fleets, generation: "6", volumes: { config: `config-${engine}` } };
    const stdin = JSON.stringify({ gossipKey: "key", rpcToken: "token" });
    const environment = { SERF_CONFIGURATIONS: JSON.stringify(input) };
    return [types.command, `storage-${engine}`, { environment, stdin }] as const;
  };
  const stdin = JSON.stringify({ expected: [], engines: [{ name: "a" }, { name: "b" }] });
  const rowsWith = (tagsOfB: object) => {
    const commands = [written("a", {}), written("b", tagsOfB)];
    const state = stateOf([...commands, [types.command, "convergence", { stdin }]]);
    return engineRows(readRecordedState(state).declared, { ...whole, filesOn: "b" });
  };
  expect(rowsWith({})).toEqual([]);
  expect(rowsWith({ zone: "former" })).toMatchObject([{ what: "file seed.json in config-b" }]);
});

test("for a host agent process on another machine, its member status shows whether it runs", () => {
  const [seed] = whole.members!;
  const rowsWith = (status: "alive" | "failed") => {
    const members = [seed!, { ...seed!, name: "serf-test-host", status }];
    return engineRows(declared, { ...whole, host: undefined, members }, false);
  };
  expect(rowsWith("alive")).toEqual([]);
  expect(rowsWith("failed")).toMatchObject([
    { what: "host's agent serf-test-host", declared: "running", found: "dead" },
  ]);
});

test("members and keys that differ are rows, without the keys themselves", () => {
  const members = [
    { ...whole.members![0]!, status: "failed" as const },
    { name: "x", address: "10.9.0.9", status: "alive" as const, tags: {} },
  ];
  const others = { ...keys, keys: new Map([["other", 1]]) };
  const found = { ...whole, members };
  const rows = [...membershipRows(declared, found), ...keyRows(declared, found, others)];
  expect(rows.map(({ what, found: now }) => `${what}: ${now}`)).toEqual([
    "member serf-test-seed: failed",
    "member x: alive at 10.9.0.9",
    "gossip key: on 0",
    "another gossip key: on 1 of 1",
  ]);
  expect(keyRows(declared, whole, undefined)).toMatchObject([
    { what: "gossip key", found: "unknown" },
  ]);
  expect(membershipRows(declared, { ...whole, members: undefined })).toMatchObject([
    { what: "the cluster", found: "no agent answers" },
  ]);
});

test("a member of a failed `up` that runs, but has never joined, is drift", () => {
  const containers = found.containers.map((one) => ({ ...one, labels: { "serf.role": "joiner" } }));
  expect(membershipRows(declared, { ...whole, inventory: { ...found, containers } })).toMatchObject(
    [{ what: "member serf-test-joiner-1", found: "missing" }],
  );
});

test("members created by an `up` that failed its convergence check belong to the stack", () => {
  const [first] = whole.members!;
  const seen = (name: string, status: "alive" | "failed") => ({ ...first!, name, status });
  const rowsOf = (status: "alive" | "failed") => {
    const members = [first!, seen("serf-test-joiner-1", status), seen("serf-test-host", status)];
    return membershipRows(declared, { ...whole, members });
  };
  expect(rowsOf("alive")).toEqual([]);
  expect(rowsOf("failed")).toMatchObject([
    { what: "member serf-test-joiner-1", declared: "alive at 10.9.0.2", found: "failed" },
    { what: "member serf-test-host", declared: "alive at 10.9.0.2", found: "failed" },
  ]);
});

test("the same holds for the tasks of services", () => {
  const members = ["serf-test-web-1", "x"].map((name) => ({ ...whole.members![0]!, name }));
  const situation = {
    expected: [],
    undeclared: ["serf-test-web-1"],
    paused: [],
    pending: [],
    refused: [],
    swarm: { services: [], tasks: [], nodes: [] },
    views: [
      { view: containerView(found.containers[0]!), members, differences: [], error: undefined },
    ],
    error: undefined,
  };
  expect(swarmRows(situation, [], []).map(({ what }) => what)).toEqual(["member x"]);
});

test("a service differs if an `up` has changed it, and has stopped before the others", () => {
  const specs = { seed: "first", web: "second" };
  const declared = Object.keys(specs).map((name) => ({
    name,
    group: name,
    replicas: 1,
    tags: {},
    spec: "first",
  }));
  const services = Object.entries(specs).map(([name, spec]) => ({
    kind: "service" as const,
    id: name,
    name,
    created: 0,
    labels: { "serf.spec": spec },
  }));
  const view = containerView(found.containers[0]!);
  const situation = {
    expected: [],
    undeclared: [],
    paused: [],
    pending: [],
    refused: [],
    error: undefined,
    swarm: { services, tasks: [], nodes: [] },
    views: [{ view, members: [], differences: [], error: undefined }],
  };
  expect(swarmRows(situation, declared, [])).toMatchObject([
    { what: "service web", found: "changed by an unfinished `up`" },
  ]);
});

test("an event differs if an `up` has given its new payload to only some groups", () => {
  const withPayloads = (...payloads: string[]) => ({
    events: payloads.map((payload) => ({ name: "deploy", payload, handlers: {} })),
  });
  expect(unfinishedEventRows([withPayloads("1", "2"), withPayloads("1", "2"), {}])).toEqual([]);
  expect(unfinishedEventRows([withPayloads("2"), withPayloads("1")])).toMatchObject([
    { what: "event deploy" },
  ]);
});
