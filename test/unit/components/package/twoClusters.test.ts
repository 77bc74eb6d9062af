/** The cluster `shop` with the groups `db` and `db-old`, beside a cluster `shop-db`, whose names begin like theirs. */
import { describe, expect, test } from "vitest";
import { ownSteps } from "../../../../cli/drift/plannedChanges.ts";
import { StackData } from "../../../../lib/cluster/data/stackData.ts";
import type { DesiredStack } from "../../../../lib/cluster/desiredStack.ts";
import { leavingMembers } from "../../../../lib/cluster/rollout/leaveOrder.ts";
import { readRecordedState } from "../../../../lib/cluster/state/recorded.ts";
import { resourcesOfCluster, withIdentities } from "../../../../lib/cluster/state/resources.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import {
  containerType,
  type RecordedResource,
  resourceRecordType,
} from "../../../../lib/naming/resourceTypes.ts";
import { stateAfter } from "../../support/mocks.ts";
import { run } from "./support/clusters.ts";

const workload = {
  build: "./examples/web",
  leaveCommand: ["hand-over"],
  volumes: { data: "/data" },
  detachedVolumes: { "data@deleted": "/data" },
};
const app = { build: "./examples/web", port: 8000 };

let deployed: RecordedResource[] | undefined;

async function recordedState(): Promise<RecordedResource[]> {
  if (deployed) return deployed;
  const { declared } = await run((Cluster) => [
    new Cluster("shop", {
      joiners: 0,
      groups: { db: { count: 1, workload }, "db-old": { count: 1, app } },
    }),
    new Cluster("shop-db", { joiners: 1, groups: { web: { count: 1, app } } }),
  ]);
  return (deployed = stateAfter(declared));
}

const withoutRecords = (state: RecordedResource[]) =>
  state.filter(({ type }) => type !== resourceRecordType);

describe.each([
  { format: "with the record", stateOf: (state: RecordedResource[]) => state },
  { format: "from before the record", stateOf: withoutRecords },
])("a state $format", ({ stateOf }) => {
  const read = async (cluster: string, edit = (state: RecordedResource[]) => state) =>
    readRecordedState(resourcesOfCluster(edit(stateOf(await recordedState())), cluster));

  test("gives each resource to the cluster that has declared it", async () => {
    const clustersIn = (state: RecordedResource[]) =>
      withIdentities(state)
        .filter(({ type }) => type !== resourceRecordType)
        .map(({ urn, identity }) => [identity?.cluster, urn]);
    const state = await recordedState();
    expect(clustersIn(stateOf(state))).toEqual(clustersIn(state));
  });

  test("has the leaveCommand of a group that is removed", async () => {
    const stack = { settings: { groups: [] }, extension: {}, recorded: await read("test-shop") };
    const leaving = leavingMembers(stack as unknown as DesiredStack, new Set());
    expect(leaving.find(({ group }) => group === "db")?.handover?.command).toEqual(["hand-over"]);
  });

  test("knows after a refresh that the entry for a deleted volume is spent", async () => {
    const refreshed = (state: RecordedResource[]) =>
      state.filter(({ type }) => type !== containerType);
    const { resources } = await read("test-shop", refreshed);
    const stack = { labels: labelsOf("serf", "test-shop"), groups: [] };
    expect(new StackData(stack, resources, undefined, []).spentEntries).toEqual([
      "serf-test-shop-shop-db-1-data@deleted",
    ]);
  });

  test("lets drift look only for the cluster's own images", async () => {
    const exported = (state: RecordedResource[]) =>
      state.map((resource) => ({ ...resource, inputs: resource.outputs ?? {} }));
    const { images } = (await read("test-shop-db", exported)).declared;
    expect(images.length).toBeGreaterThan(1);
    expect(images.filter((image) => !image.startsWith("serf-test-shop-db:"))).toEqual([]);
  });
});

test("the steps of a preview are a cluster's by what the program has reported", async () => {
  const steps = withIdentities(await recordedState())
    .filter(({ urn }) => /::shop-db-(1-departure|joiner-1)$/.test(urn))
    .map(({ urn, identity }) => ({ op: "update", urn, identity }));
  const namesIn = (cluster: string) =>
    ownSteps(steps, cluster).map(({ urn }) => urn.split("::").at(-1));
  expect(namesIn("test-shop")).toEqual(["shop-db-1-departure"]);
  expect(namesIn("test-shop-db")).toEqual(["shop-db-joiner-1"]);
});
