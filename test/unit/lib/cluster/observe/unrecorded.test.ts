import { expect, test } from "vitest";
import { findUnrecorded } from "../../../../../lib/cluster/observe/unrecorded.ts";
import { stateResources } from "../../../../../lib/cluster/state/resources.ts";
import { readInventories } from "../../../../../lib/docker/inventory.ts";
import { labelList, labelsOf } from "../../../../../lib/naming/labels.ts";
import {
  appServiceType,
  commandType,
  serviceType,
} from "../../../../../lib/naming/resourceTypes.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

const owner = { labels: labelsOf("serf", "test", "own"), recorded: new Set<string>() };
const labelsOfApp = (group: string) => ({
  ...owner.labels,
  "serf.role": "app",
  "serf.group": group,
});

const ofApp = (type: string, name: string, outputs: Record<string, unknown>) => ({
  urn: `urn:pulumi:test::serf::${appServiceType}$${type}::${name}`,
  type,
  outputs,
});
const service = (group: string) =>
  ofApp(serviceType, `serf-test-${group}-app`, { labels: labelList(labelsOfApp(group)) });
const wait = (group: string) =>
  ofApp(commandType, `${group}-app-start`, { stdin: JSON.stringify({ group }) });

test.each([
  ["is removed if it is the app's first", [service("api"), wait("api")], 1],
  ["is spared if its successor has been removed by hand", [service("web")], 0],
  ["is spared if a refresh has dropped it", [wait("web")], 0],
])("an app's service that the state lacks %s", async (_, resources, removed) => {
  const engines = [new FakeEngine()] as const;
  const found = {
    engines,
    inventory: await readInventories(engines, owner),
    services: [
      { kind: "service", id: "web", name: "web", labels: labelsOfApp("web"), created: 1 },
    ] as const,
  };
  expect(findUnrecorded(owner, found, false, stateResources(resources)).swarm).toHaveLength(
    removed,
  );
});
