import { beforeEach, expect, test } from "vitest";
import { removeImage } from "../../../../../lib/docker/images/build.ts";
import { findPinnedImages, pinNamedImages } from "../../../../../lib/docker/images/pinned.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

const labels = labelsOf("serf", "test", "own");
const good = "serf-test:web-0123456789ab";
const naming = (image: string) => [{ app: { image } }];

let engine: FakeEngine;

beforeEach(() => {
  engine = new FakeEngine();
  engine.addImage("sha256:seed", { names: ["serf-test:1"], config: { Labels: labels } });
  engine.addImage("sha256:good", { names: [good], config: { Labels: labels } });
});

/** What is left when `pulumi destroy` has removed the members' image. */
async function destroy(): Promise<string[]> {
  await removeImage(engine, { image: "serf-test:1", labels });
  return engine.images.map(({ id }) => id);
}

test.each([
  ["an app", naming(good)],
  ["an app, by its ID", naming("sha256:good")],
  ["a workload", [{ workload: { image: good } }]],
])("a destroy keeps the built image that %s names, under its name", async (_, groups) => {
  await pinNamedImages(engine, labels, groups, true);
  expect(await destroy()).toEqual(["sha256:good"]);
  expect(engine.images[0]!.names).toContain(good);
});

test("an image that the settings no longer name goes with the stack", async () => {
  await pinNamedImages(engine, labels, naming(good), true);
  await pinNamedImages(engine, labels, [], true);
  expect(await destroy()).toEqual([]);
});

test("neither another state nor settings that may be incomplete unpin an image", async () => {
  await pinNamedImages(engine, labels, naming(good), true);
  await pinNamedImages(engine, labelsOf("serf", "test", "next"), [], true);
  await pinNamedImages(engine, labels, []);
  expect(await destroy()).toEqual(["sha256:good"]);
});

test("a user's image is pinned only if it is named by its ID, and has no tag of the user's", async () => {
  engine.addImage("sha256:tagged", { names: ["local/shop:1"] });
  engine.addImage("sha256:moved", { names: ["serf-test:kept.own.moved"] });
  const groups = ["local/shop:1", "sha256:tagged", "sha256:moved"].flatMap(naming);
  await pinNamedImages(engine, labels, groups, true);
  await destroy();
  expect(await findPinnedImages(engine, labels)).toEqual([["serf-test:pinned.moved"]]);
});

test("an image that a container uses is not offered for removal", async () => {
  await pinNamedImages(engine, labels, naming(good), true);
  engine.addContainer("of-another-state", { image: "sha256:good" });
  expect(await findPinnedImages(engine, labels)).toEqual([]);
});
