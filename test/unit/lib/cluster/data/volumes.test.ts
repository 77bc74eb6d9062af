import { expect, test } from "vitest";
import { volumeConflicts } from "../../../../../lib/cluster/data/volumes.ts";
import type { FoundContainer } from "../../../../../lib/docker/found.ts";
import { emptyInventory } from "../../../support/inventory.ts";

const volumes = { data: "/data" };

test.each([{ app: { volumes, sharedVolumes: {} } }, { workload: { volumes } }])(
  "the data of another stack is refused, and what this stack has left is not: %j",
  (program) => {
    const errors = (id: string, ...stackVolumes: string[]) =>
      volumeConflicts([{ name: "a-db", ...program }], [{ id, group: "a-db" }], "serf-test", {
        ...emptyInventory,
        foreign: { ...emptyInventory.foreign, stackVolumes },
      });
    expect(errors("a-db-1")).toEqual([]);
    expect(errors("a-db-1", "serf-test-a-db-1-data")).toEqual([
      "the engine has a volume named serf-test-a-db-1-data that does not belong to this stack, which needs the name; it has " +
        "the data of another stack, so give the group another name, or give the stack another name",
    ]);
    // In another program the cluster's name is a part of it.
    expect(errors("app-a-db-1", "serf-test-a-db-1-data")).toEqual([]);
    expect(errors("app-a-db-1", "serf-test-app-a-db-1-data")).toHaveLength(1);
  },
);

test("two groups whose volumes have the same name are refused, also while one of them is removed", () => {
  const groups = [
    { name: "db", workload: { volumes: { "a-1-data": "/data" } } },
    { name: "db-1-a", workload: { volumes } },
  ];
  const joiners = groups.map(({ name }) => ({ id: `${name}-1`, group: name }));
  const running = (group: string) =>
    ({
      labels: { "serf.workload": "db:1", "serf.group": group },
      volumes: { "/data": "serf-test-db-1-a-1-data" },
    }) as unknown as FoundContainer;
  const errors = (declared: typeof joiners, ...containers: FoundContainer[]) =>
    volumeConflicts(groups, declared, "serf-test", { ...emptyInventory, containers });
  const error =
    "the groups db and db-1-a would write to the same volume, serf-test-db-1-a-1-data; rename the entry of volumes in groups.db";
  expect(errors(joiners)).toEqual([error]);
  expect(errors(joiners.slice(0, 1), running("db-1-a"))).toEqual([error]);
  expect(errors(joiners.slice(0, 1), running("db"))).toEqual([]);
});

test("another stack's data is refused as a shared volume too, under either name that it can have", () => {
  const groups = [{ name: "a-db", app: { volumes: {}, sharedVolumes: volumes } }];
  const errors = (foreignVolume: string, ...own: string[]) =>
    volumeConflicts(groups, [{ id: "a-db-1", group: "a-db" }], "serf-test", {
      ...emptyInventory,
      foreign: { ...emptyInventory.foreign, volumes: own, stackVolumes: [foreignVolume] },
    });
  const [shared, ofFirst] = ["serf-test-a-db-0-data", "serf-test-a-db-1-data"];
  expect(errors(shared)).toEqual([expect.stringContaining(shared)]);
  expect(errors(ofFirst)).toEqual([expect.stringContaining(ofFirst)]);
  expect(errors(ofFirst, shared)).toEqual([]);
});
