import { beforeEach, expect, test } from "vitest";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import {
  blockingContainerErrors,
  foreignContainersOnNetwork,
} from "../../../../../lib/cluster/containers/guests.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

const labels = labelsOf("serf", "test");

let engine: FakeEngine;

beforeEach(() => {
  engine = new FakeEngine();
  const [addresses, volumes] = [{ "serf-test": "10.9.0.200" }, { "/data": "serf-test-data" }];
  engine.addContainer("serf-test-seed", {
    labels: { ...labels, "serf.role": "seed" },
    addresses,
    volumes,
  });
  engine.addContainer("guest", { id: "guest-id", addresses });
  // Created from the stack's image, which has the stack's labels.
  engine.addContainer("copy", { labels, addresses, volumes, state: "exited" });
});

test("guests are on the network without belonging to the stack", async () => {
  expect(await foreignContainersOnNetwork(engine, "serf-test", labels)).toMatchObject([
    { id: "guest-id", name: "guest", addresses: { "serf-test": "10.9.0.200" } },
  ]);
});

test("a blocked removal names what blocks it, and what to do", async () => {
  const removed = { networks: ["serf-test"], volumes: ["serf-test-data"] };
  expect(await blockingContainerErrors(engine, removed, labels, "is removed")).toEqual([
    "the container guest is on the network serf-test, which is removed; disconnect it with " +
      "`docker network disconnect serf-test guest`",
    "the container copy mounts the volume serf-test-data, which is removed; remove it with " +
      "`docker rm --force copy`",
  ]);
});

test("an empty removal is never blocked, and does not query the engine", async () => {
  expect(
    await blockingContainerErrors(engine, { networks: [], volumes: [] }, labels, "is removed"),
  ).toEqual([]);
  expect(engine.requests).toEqual([]);
});
