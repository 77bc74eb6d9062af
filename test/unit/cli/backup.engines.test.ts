import { CopyingEngine } from "../lib/cluster/data/backup/copying.ts";
import { invoke } from "../../support/invoke.ts";
import { readdirSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test, vi } from "vitest";
import { noClaim } from "../../support/noClaim.ts";
import "../../../cli/backup.ts";
import "../../../cli/restore.ts";
import type { Engines } from "../../../lib/docker/engine.ts";
import { labels } from "../support/cluster.ts";
import type { FakeContainer } from "../support/fakeEngine.ts";
import { temporaryFolder } from "../support/temporaryFolder.ts";

// A group whose volumes are on several engines.

vi.mock(import("../../../lib/apps/release/lock.ts"), () => ({
  betweenChanges: <T>(_: unknown, work: (claim: typeof noClaim) => Promise<T>) => work(noClaim),
}));
vi.mock(import("../../../cli/backup/attributesImage.ts"), () => ({
  attributesImage: () => Promise.resolve("attributes"),
}));

const volumeOf = (position: number) => `serf-test-db-${position + 1}-data`;
const dataOf = (position: number) => ({ [volumeOf(position)]: { rows: `of ${position}` } });
const newEngines = () =>
  [new CopyingEngine("a"), new CopyingEngine("b"), new CopyingEngine("c")] as const;

let engines: ReturnType<typeof newEngines>;
let writers: FakeContainer[];
let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
  vi.stubEnv("INIT_CWD", folder);
  engines = newEngines();
  writers = engines.map((engine, position) => {
    engine.fill(volumeOf(position), { rows: `of ${position}` }, labels);
    return engine.addContainer("db", {
      labels: { ...labels, "serf.role": "app", "serf.group": "db" },
      volumes: { "/data": volumeOf(position) },
    });
  });
});

const states = () => writers.map(({ state }) => state).join();
const backUp = () => invoke("backup", ["db", "db.tar.gz"], { engines });
const restore = (engines: Engines) => invoke("restore", ["db", "db.tar.gz"], { engines });

test("all writers are paused during each copy, and each volume returns to its engine", async () => {
  const during: string[] = [];
  for (const engine of engines) engine.duringCopy = () => during.push(states());
  expect(await backUp()).toBe(0);
  expect(during).toEqual(Array(3).fill("paused,paused,paused"));
  expect(states()).toBe("running,running,running");
  const [a, b, c] = newEngines();
  await restore([c, a, b]);
  expect([a.data, b.data, c.data]).toEqual([0, 1, 2].map(dataOf));
});

test("a stack with a single engine takes all volumes", async () => {
  await backUp();
  const only = new CopyingEngine();
  await restore([only]);
  expect(only.data).toEqual({ ...dataOf(0), ...dataOf(1), ...dataOf(2) });
});

test("there is no file if the first engine's writer runs during the last copy", async () => {
  engines[2].duringCopy = () => (writers[0]!.state = "running");
  await expect(backUp()).rejects.toThrow("ran during the copy");
  expect([readdirSync(folder), states()]).toEqual([[], "running,running,running"]);
});

test("a file that ends with the part of an engine is refused", async () => {
  let size = 0;
  engines[1].duringCopy = () => (size = statSync(join(folder, readdirSync(folder)[0]!)).size);
  await backUp();
  truncateSync(join(folder, "db.tar.gz"), size);
  await expect(restore(newEngines())).rejects.toThrow("the part of an engine is missing");
});

test("no engine keeps a part unless all get theirs", async () => {
  await backUp();
  const [a, b, c] = newEngines();
  await expect(restore([a, b])).rejects.toThrow("not known where to restore it");
  c.fill(volumeOf(2), { rows: "newer" }, labels);
  await expect(restore([a, b, c])).rejects.toThrow(/db-3-data has data.* on the engine c/);
  expect([a.changes, b.changes]).toEqual([[], []]);
  c.volumes.length = 0;
  c.duringCopy = () => expect.unreachable("no space left");
  await expect(restore([a, b, c])).rejects.toThrow("no space left");
  expect([a.data, b.data, c.data]).toEqual([{}, {}, {}]);
});
