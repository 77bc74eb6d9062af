import { expect, test } from "vitest";
import { StackData } from "../../../../../lib/cluster/data/stackData.ts";
import type { Inventory } from "../../../../../lib/docker/found.ts";
import { labels } from "../../../support/cluster.ts";

const name = "serf-test-db-1";

function startsEmpty(volumes: Record<string, string>): boolean {
  const inventory = {
    containers: [{ id: "1", name, labels: { ...labels, "serf.group": "db" }, volumes }],
    volumes: [],
    otherStates: { volumes: [] },
    foreign: { volumes: [], stackVolumes: [] },
  } as unknown as Inventory;
  return new StackData({ labels, groups: [] }, [], inventory, []).startsEmpty(name);
}

test("a member's first volume is empty, unless an upgrade copies an anonymous volume into it", () => {
  expect(startsEmpty({})).toBe(true);
  expect(startsEmpty({ "/data": "a".repeat(64) })).toBe(false);
});
