/** The record of what each resource is. */
import { describe, expect, test } from "vitest";
import { stateResources } from "../../lib/cluster/state/resources.ts";
import type { Identities } from "../../lib/naming/identity.ts";
import { type RecordedResource, resourceRecordType } from "../../lib/naming/resourceTypes.ts";
import { stateAfter, types } from "./support/mocks.ts";
import { deploy, type Deployment } from "./support/program.ts";
import { urnOf } from "./support/urns.ts";

const web = { count: 1, app: { build: "./examples/web", port: 8000 } };
const onContainers = {
  joiners: "1",
  maxUnavailable: "1",
  events: '[{"name": "deploy"}]',
  guests: '["monitor"]',
  balancer: '{"port": 8080, "count": 2}',
  groups: JSON.stringify({
    web,
    db: { count: 1, app: { image: "db:1", release: ["true"], volumes: { data: "/data" } } },
    report: { count: 1, app: { image: "db:1", schedule: "0 3 * * *" } },
    cache: { count: 1, workload: { image: "cache:1", after: ["db"], volumes: { data: "/data" } } },
  }),
};
const inSwarm = { registry: "registry.example:5000/serf", gossipPort: "auto", rpcPort: "auto" };
const engines = JSON.stringify(["a", "b"].map((name) => ({ name, host: `tcp://${name}.example` })));

const balancer = '{"port": 8080, "address": "0.0.0.0"}';

const stacks: Readonly<Record<string, Deployment>> = {
  "one engine": { config: onContainers },
  "several engines": { config: { ...onContainers, ...inSwarm, engines, balancer } },
  services: { config: { ...inSwarm, swarm: "services", groups: JSON.stringify({ web }) } },
};

async function stateOn(deployment: Deployment): Promise<RecordedResource[]> {
  const { declared } = await deploy(deployment);
  return stateAfter(declared).filter(({ type }) => type !== "pulumi:pulumi:Stack");
}

function recordIn(state: readonly RecordedResource[]): Identities {
  return state.find(({ type }) => type === resourceRecordType)!.outputs![
    "identities"
  ] as Identities;
}

describe.each(Object.entries(stacks))("%s", (_, deployment) => {
  test("every resource is recorded, and its name in a state without the record says the same", async () => {
    const state = await stateOn(deployment);
    const record = recordIn(state);
    expect(Object.keys(record).sort()).toEqual(state.map(({ urn }) => urn).sort());

    const earlier = stateResources(state.filter(({ type }) => type !== resourceRecordType));
    for (const { urn, identity } of earlier) {
      // The name of a resource does not always have its group and its engine.
      const known = Object.entries(identity!).filter(([, value]) => value !== undefined);
      expect.soft(record[urn], urn).toMatchObject(Object.fromEntries(known));
    }
  });
});

// With services, the names of the network and of apps' images have other parents.
test.each(["one engine", "several engines"])(
  "the states that tests write have the URNs of %s",
  async (mode) => {
    const resources = stateResources(await stateOn(stacks[mode]!));
    for (const { urn, type, name } of resources.filter(({ name }) => !name.includes("-pushed")))
      expect.soft(urnOf(type, name)).toBe(urn);
  },
);

test("a resource has its cluster, its role, its group and its engine", async () => {
  const record = recordIn(await stateOn(stacks["several engines"]!));
  const on = { cluster: "test", engine: expect.stringMatching(/^[ab]$/) as string };
  expect(record[urnOf(types.command, "cache-1-departure")]).toEqual({
    ...on,
    role: "leave",
    group: "cache",
  });
  expect(record[urnOf(types.container, "cache-1")]).toEqual({
    ...on,
    role: "joiner",
    group: "cache",
  });
  expect(record[urnOf(types.container, "db-1-app")]).toEqual({ ...on, role: "app", group: "db" });
  expect(record[urnOf(types.volume, "db-1-data")]).toEqual({
    ...on,
    role: "dataVolume",
    group: "db",
  });
  expect(record[urnOf(types.command, "storage-b")]).toEqual({
    cluster: "test",
    role: "serf:cluster:Storage",
    engine: "b",
  });
});

test("the record keeps a resource that is no longer declared for as long as the state has it", async () => {
  const urn = urnOf(types.container, "joiner-2");
  const offline = { preview: true, config: { joiners: "1" } };
  const before = await stateOn({ config: { joiners: "2" } });
  expect(recordIn(await stateOn({ ...offline, state: before }))[urn]).toEqual(
    recordIn(before)[urn],
  );
  const state = before.filter((resource) => resource.urn !== urn);
  expect(recordIn(await stateOn({ ...offline, state }))).not.toHaveProperty([urn]);
});
