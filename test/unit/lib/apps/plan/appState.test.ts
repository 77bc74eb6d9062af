import { expect, test } from "vitest";
import { AppState } from "../../../../../lib/apps/plan/appState.ts";
import { recordedApps } from "../../../../../lib/apps/recorded.ts";
import { Generations } from "../../../../../lib/cluster/observe/generations.ts";
import { readRecordedState } from "../../../../../lib/cluster/state/recorded.ts";
import type { Inventory } from "../../../../../lib/docker/found.ts";
import { onlyEngine } from "../../../support/engines.ts";
import { emptyInventory } from "../../../support/inventory.ts";

const labels = { "serf.generation": "1", "serf.member": "web-1" };
const container = (name: string, changes: object = {}) => ({
  id: name,
  name,
  isRunning: true,
  labels,
  published: [],
  engine: onlyEngine,
  ...changes,
});

function generations(...containers: Inventory["containers"]) {
  const apps = new Map([["web-1", { container: "new", generation: "1" } as never]]);
  const migrations = new Map([["web", { container: "migration", generation: "1" } as never]]);
  const observed = { inventory: { ...emptyInventory, containers } };
  const ofCluster = new Generations(readRecordedState([]), observed);
  const state = new AppState({ ...recordedApps([]), apps, migrations }, ofCluster, observed);
  return [state.instanceGeneration("web-1"), state.releaseCommandGeneration("web", ["web-1"])];
}

test("the container of a failed release is recreated if it was removed", () => {
  const previous = container("old");
  const failed = container("new", { isRunning: false });
  const migration = container("migration", {
    isRunning: false,
    labels: { "serf.generation": "1" },
  });
  expect(generations(previous, failed, migration)).toEqual(["1", "1"]);
  expect(generations(previous, failed)).toEqual(["1", "2"]);
  expect(generations(previous)).toEqual(["2", "2"]);
  // Once the app is released its command is not needed any more.
  expect(generations(container("new"))).toEqual(["1", "1"]);
});
