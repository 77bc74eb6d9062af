import { afterEach, beforeEach, expect, test } from "vitest";
import type { StackPlan } from "../../../../components/stack/plan.ts";
import { Generations } from "../../../../lib/cluster/observe/generations.ts";
import { readRecordedState } from "../../../../lib/cluster/state/recorded.ts";
import { labels } from "../../support/cluster.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { declare, labelsIn, ofType, types } from "../../support/mocks.ts";

let engine: FakeEngine;
let host: string;

beforeEach(async () => {
  engine = await FakeEngine.start();
  host = process.env["DOCKER_HOST"]!;
  process.env["DOCKER_HOST"] = "unix:///main.sock";
  engine.answers = {
    "GET /v1.41/version": { body: "{}" },
    "POST /v1.41/volumes/create": { status: 201, body: "{}" },
  };
});

afterEach(() => engine.stop());

/** Declares the volume of a database on one of several engines, or on the only one. */
async function declareVolume(place: string | undefined, preview = false) {
  const plan = {
    lease: { owner: "ops", backend: "file:///state" },
    labels,
    generations: new Generations(readRecordedState([])),
  };
  const named = place === undefined ? undefined : { name: place, host };
  const program = async () => {
    // Only after the mocks are set.
    const { declareAppVolumes } = await import("../../../../components/apps/appVolumes.ts");
    const mounts = [{ path: "/data", name: "serf-test-db-1-data", resource: "db-1-data" }];
    const [one] = declareAppVolumes(plan as unknown as StackPlan, mounts, named, {});
    return await new Promise((resolve) => one!.name.apply(resolve));
  };
  const { declared, returned } = await declare(program, { preview });
  const made = engine.asked.filter(({ request }) => request.startsWith("POST"));
  return { declared, returned, made: made.map(({ body }) => JSON.parse(body) as object) };
}

test("the engine of an instance gets its volumes, with the labels that Pulumi declares", async () => {
  const { declared, returned, made } = await declareVolume("b");
  expect(returned).toBe("serf-test-db-1-data");
  const declaredLabels = labelsIn(ofType(declared, types.volume)["db-1-data"]!);
  expect(declaredLabels).toEqual({
    ...labels,
    "serf.generation": "1",
    "serf.path": "/data",
    "serf.creator": "ops",
    "serf.backend": "file:///state",
  });
  expect(made).toEqual([{ Name: "serf-test-db-1-data", Labels: declaredLabels }]);
});

test.each([
  ["b", true],
  [undefined, false],
])("on the engine %s, in a preview: %s, only Pulumi makes them", async (place, preview) => {
  expect((await declareVolume(place, preview)).made).toEqual([]);
});
