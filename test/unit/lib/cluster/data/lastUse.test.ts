import { beforeEach, expect, test } from "vitest";
import { lastImage, readLastUses, recordLastUse } from "../../../../../lib/cluster/data/lastUse.ts";
import { labels } from "../../../support/cluster.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

let engine: FakeEngine;

beforeEach(() => {
  engine = new FakeEngine();
  for (const version of ["1", "2"])
    engine.addImage(`sha256:${version}`, { digests: [`db@sha256:digest${version}`] });
});

/** Replaces the containers with one instance of a group, as an `up` does. */
async function deploy(group: string, version: string, hasData = true): Promise<void> {
  const member = `serf-test-${group}-1`;
  const own = { "serf.role": "app", "serf.group": group, "serf.member": member, "serf.app": "db" };
  engine.containers = [];
  engine.addContainer(group, {
    image: `sha256:${version}`,
    labels: { ...labels, ...own },
    volumes: hasData ? { "/data": `${member}-data` } : {},
  });
  await recordLastUse(engine, labels, [member]);
}

const imageOf = async (group: string, name = "db") =>
  lastImage(await readLastUses([engine], labels), group, name);

test("a group's last image is remembered, also once the group is removed", async () => {
  await deploy("db", "1");
  await deploy("db", "2");
  await deploy("store", "1");
  expect(await imageOf("db")).toEqual({ name: "db", id: "sha256:2", digest: "sha256:digest2" });
  expect(await imageOf("db", "db:3")).toBeUndefined();
});

test("the digest stays known when the engine forgets it", async () => {
  await deploy("db", "1");
  engine.images = [];
  await recordLastUse(engine, labels);
  expect(await imageOf("db")).toHaveProperty("digest", "sha256:digest1");
});

test("a volume that was given up holds no image back", async () => {
  await deploy("db", "1");
  await deploy("db", "2", false);
  expect(await imageOf("db")).toBeUndefined();
});

test("the volumes are in the order of their last use, which half a destroy does not change", async () => {
  for (const group of ["a", "b", "c", "a"]) await deploy(group, "1");
  engine.containers = [];
  await recordLastUse(engine, labels);
  expect((await readLastUses([engine], labels)).map(({ group }) => group)).toEqual(["a", "c", "b"]);
});

test("the record is written only if it changes, and goes with the last volume", async () => {
  await deploy("db", "1");
  const { changes } = engine;
  await deploy("db", "1");
  expect(engine.changes).toEqual(changes);
  engine.containers = [];
  engine.volumes = engine.volumes.filter(({ name }) => !name.endsWith("-data"));
  expect(await imageOf("db")).toBeUndefined();
  await recordLastUse(engine, labels);
  expect(engine.volumes).toEqual([]);
});
