import { backupFile, CopyingEngine } from "../lib/cluster/data/backup/copying.ts";
import { type GivenStack, invoke } from "../../support/invoke.ts";
import { readFileSync, writeFileSync } from "node:fs";
import { beforeEach, expect, test, vi } from "vitest";
import { noClaim } from "../../support/noClaim.ts";
import "../../../cli/restore.ts";
import type { Manifest } from "../../../lib/cluster/data/backup/archive.ts";
import { appType } from "../../../lib/naming/resourceTypes.ts";
import { labels } from "../support/cluster.ts";
import { stateOf } from "../support/mocks.ts";

const lock = vi.hoisted(() => ({ isHeld: false }));

vi.mock(import("../../../lib/apps/release/lock.ts"), () => ({
  betweenChanges: <T>(_: unknown, work: (claim: typeof noClaim) => Promise<T>) => {
    lock.isHeld = true;
    return work(noClaim).finally(() => (lock.isHeld = false));
  },
}));

vi.mock(import("../../../cli/backup/attributesImage.ts"), () => ({
  attributesImage: () => Promise.resolve("attributes"),
}));

const volume = "serf-test-db-1-data";
const manifest: Manifest = {
  format: 1,
  group: "db",
  engine: "b",
  volumes: [{ name: "db-1-data", group: "db" }],
};

let engine: CopyingEngine;
let file: string;

beforeEach(async () => {
  engine = new CopyingEngine();
  file = await backupFile(manifest, { "db-1-data/rows": "saved" });
});

const restore = (group = "db", given: Partial<GivenStack> = {}) =>
  invoke("restore", [group, file], { engines: [engine], ...given });

async function expectRefusal(result: Promise<number>, message: string | RegExp): Promise<void> {
  await expect(result).rejects.toThrow(message);
  expect(engine.changes).toEqual([]);
}

test("the volumes are filled while no release can start the app", async () => {
  let wasHeld = false;
  engine.duringCopy = () => (wasHeld = lock.isHeld);
  expect(await restore()).toBe(0);
  expect(wasHeld).toBe(true);
  expect(engine.data).toEqual({ [volume]: { rows: "saved" } });
  expect(engine.volumes[0]!.labels).toMatchObject(labels);
});

test("where one member's volume was deleted, the others keep their newer data", async () => {
  const other = "serf-test-db-2-data";
  const volumes = [...manifest.volumes, { name: "db-2-data", group: "db" }];
  file = await backupFile(
    { ...manifest, volumes },
    { "db-1-data/rows": "saved", "db-2-data/rows": "saved" },
  );
  engine.addVolume(other, labels).files.set("rows", { content: "newer" });
  await restore("db", { resources: stateOf([[appType, "db", { volumes: [volume, other] }]]) });
  expect(engine.data).toEqual({ [volume]: { rows: "saved" }, [other]: { rows: "newer" } });
});

test("another app's backup is refused", async () => {
  await expectRefusal(restore("web"), "is a backup of db");
});

test("a truncated backup is refused", async () => {
  writeFileSync(file, readFileSync(file).subarray(0, -5));
  await expectRefusal(restore(), "is not a complete backup");
});

test("a stack of Swarm services, which would not mount the volumes, is refused", async () => {
  await expectRefusal(restore("db", { config: { swarm: "services" } }), "has swarm: services");
});

test("the cluster of another state is refused", async () => {
  engine.addContainer("seed", { labels: { ...labels, "serf.state": "other" } });
  await expectRefusal(restore(), /^Nothing was restored: .* not the current state/);
});

test("among several engines the data goes to the one that it came from, or to none", async () => {
  const [a, b] = [new CopyingEngine("a"), new CopyingEngine("b")];
  await expect(restore("db", { engines: [a] })).rejects.toThrow("not known where to restore it");
  await restore("db", { engines: [a, b] });
  expect([a.data, b.data]).toEqual([{}, { [volume]: { rows: "saved" } }]);
});

test("an earlier version's backup that has the volumes of two groups restores only the named one", async () => {
  const other = "serf-test-db-2-1-data";
  file = await backupFile(
    { format: 1, group: "db", volumes: [{ name: "db-1-data" }, { name: "db-2-1-data" }] },
    { "db-1-data/rows": "first", "db-2-1-data/rows": "second" },
  );
  const group = { count: 1, app: { image: "db:1", volumes: { data: "/data" } } };
  const config = { groups: { db: group, "db-2": group } };
  await restore("db", { config });
  expect(engine.data).toEqual({ [volume]: { rows: "first" } });
  expect(engine.printed.join()).toMatch(/Left out, .* group db-2: serf-test-db-2-1-data.*ACL/);
  await restore("db-2", { config });
  expect(engine.data[other]).toEqual({ rows: "second" });
});

test("a volume keeps the folder of its image, which a later image may not declare", async () => {
  const volumes = [{ name: "db-1-data", group: "db", imageFolder: "/data" }];
  file = await backupFile({ ...manifest, volumes }, { "db-1-data/rows": "saved" });
  await restore();
  expect(engine.volumes[0]!.labels).toMatchObject({ "serf.image-folder": "/data" });
});
