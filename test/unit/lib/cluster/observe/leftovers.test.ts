import { expect, test } from "vitest";
import { listedEngine } from "../../../../../lib/docker/storedEngines.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import type { FoundVolume } from "../../../../../lib/docker/found.ts";
import {
  type DockerObjects,
  inheritedVolumes,
  isDataVolume,
  keptVolumeNotes,
  readObjects,
  removeObjects,
} from "../../../../../lib/cluster/observe/leftovers.ts";
import { onlyEngine } from "../../../support/engines.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

const labels = labelsOf("serf", "dev", "own");

test.each([
  ["serf-dev-db-1-data", true],
  ["serf-dev-main-db-12-files-1", true],
  ["serf-dev-db-0-shared", true],
  ["serf-dev-data", false],
  ["serf-dev-config", false],
  ["serf-dev-lease", false],
  // Of one of several engines, whose names have no part that begins with a digit.
  ["serf-dev-data-rack-b2", false],
  ["serf-other-db-1-data", false],
])("the volume %s is an app's: %s", (name, expected) => {
  expect(isDataVolume(labels, name)).toBe(expected);
});

const volume = (name: string, state: string): FoundVolume => ({
  name,
  labels: labelsOf("serf", "dev", state),
  engine: onlyEngine,
});

const things: DockerObjects = {
  containers: [],
  networks: [],
  volumes: [volume("serf-dev-db-1-data", "earlier"), volume("serf-dev-data", "earlier")],
  images: [],
  swarm: [],
  engines: [onlyEngine],
};

test("a state inherits the app data of earlier states, unless another one is running", () => {
  const network = { id: "1", name: "serf-dev", subnets: [], engine: onlyEngine };
  const withNetworkOf = (state: string): DockerObjects => ({
    ...things,
    networks: [{ ...network, labels: labelsOf("serf", "dev", state) }],
  });
  const names = (found: DockerObjects) => inheritedVolumes(found, labels).map(({ name }) => name);
  expect(names(things)).toEqual(["serf-dev-db-1-data"]);
  expect(names(withNetworkOf("own"))).toEqual(["serf-dev-db-1-data"]);
  expect(names(withNetworkOf("another"))).toEqual([]);
});

test("the command that removes kept data reaches its engine", () => {
  const [one, other] = [{ host: "ssh://me@a" }, { host: "tcp://b:2376", certPath: "/certs" }];
  const on = (name: string, engine: typeof one) => ({
    ...volume(name, "own"),
    engine: listedEngine({ name: engine.host, ...engine }),
  });
  expect(keptVolumeNotes([on("x", one), on("y", other), on("z", one)])).toEqual([
    "Stack dev keeps data in the volumes x, z, for groups that start again. `docker --host ssh://me@a volume rm x z` deletes that data permanently.",
    "Stack dev keeps data in the volume y, for groups that start again. `docker --host tcp://b:2376 --tlsverify --tlscacert=/certs/ca.pem " +
      "--tlscert=/certs/cert.pem --tlskey=/certs/key.pem volume rm y` deletes that data permanently.",
  ]);
});

test("an object is removed only on the engine on which it was found", async () => {
  const engines = [new FakeEngine("a"), new FakeEngine("b")] as const;
  for (const engine of engines) {
    const found = engine.name === "b" ? labels : labelsOf("serf", "dev", "another");
    engine.addVolume("serf-dev-db-1-data", found);
    engine.addContainer("serf-dev-db-1", { labels: { ...found, "serf.role": "joiner" } });
  }
  await removeObjects(labels, await readObjects(labels, engines));
  expect(engines[0].changes).toEqual([]);
  expect([engines[1].containers, engines[1].volumes]).toEqual([[], []]);
});
