import { beforeEach, expect, test } from "vitest";
import { clientEngine } from "../../../../../lib/docker/engine.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import {
  blockingContainerErrors,
  foreignContainersOnNetwork,
} from "../../../../../lib/cluster/containers/guests.ts";
import { query } from "../../../../../lib/docker/api.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

const labels = labelsOf("serf", "test");

const container = (name: string, found: Readonly<Record<string, string>>) => ({
  Id: `${name}-id`,
  Names: [`/${name}`],
  Labels: found,
  NetworkSettings: { Networks: { "serf-test": { IPAddress: "10.9.0.200" } } },
});

const member = container("serf-test-seed", { ...labels, "serf.role": "seed" });
const guest = container("guest", {});
// Created from the stack's image, which has the stack's labels.
const copy = container("copy", labels);

const list = (wanted: object) => `GET /v1.41/containers/json?${query({ ...wanted })}`;

let fake: FakeEngine;

beforeEach(async () => {
  fake = await FakeEngine.start();
  fake.answers = {
    [list({ filters: { network: ["serf-test"] } })]: { body: JSON.stringify([member, guest]) },
    [list({ all: "1", filters: { volume: ["serf-test-data"] } })]: {
      body: JSON.stringify([copy, member]),
    },
  };
});

test("guests are on the network without belonging to the stack", async () => {
  expect(await foreignContainersOnNetwork(clientEngine(), "serf-test", labels)).toMatchObject([
    { id: "guest-id", name: "guest", addresses: { "serf-test": "10.9.0.200" } },
  ]);
});

test("a blocked removal names what blocks it, and what to do", async () => {
  const removed = { networks: ["serf-test"], volumes: ["serf-test-data"] };
  expect(await blockingContainerErrors(clientEngine(), removed, labels, "is removed")).toEqual([
    "the container guest is on the network serf-test, which is removed; disconnect it with " +
      "`docker network disconnect serf-test guest`",
    "the container copy mounts the volume serf-test-data, which is removed; remove it with " +
      "`docker rm --force copy`",
  ]);
});

test("an empty removal is never blocked, and does not query the engine", async () => {
  expect(
    await blockingContainerErrors(
      clientEngine(),
      { networks: [], volumes: [] },
      labels,
      "is removed",
    ),
  ).toEqual([]);
  expect(fake.asked).toEqual([]);
});
