// Which files a release may remove from a volume. test/live/engine/data does so on a real engine.
import { beforeEach, expect, test, vi } from "vitest";
import { digestOf, planFileChanges } from "../../../../../lib/cluster/files/fileList.ts";
import { listContainers } from "../../../../../lib/docker/inventory.ts";
import { labels } from "../../../support/cluster.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

/** The container's files, by their paths. */
const files = vi.hoisted(() => new Map<string, string>());

vi.mock(import("../../../../../lib/cluster/files/volumePaths.ts"), async (original) => ({
  ...(await original()),
  readFile: (_: unknown, __: unknown, path: string) =>
    Promise.resolve(files.has(path) ? { path, content: Buffer.from(files.get(path)!) } : undefined),
  listFolder: (_: unknown, __: unknown, folder: string) => {
    const below = [...files.keys()].filter((path) => path.startsWith(`${folder}/`));
    return Promise.resolve(below.length > 0 ? below : undefined);
  },
}));

const digest = digestOf(Buffer.from("declared"));

beforeEach(() => files.clear());

/** Writes files into the volume as a release of a group does. */
function install(group: string, ...paths: string[]): void {
  for (const path of paths) files.set(`/data/${path}`, "declared");
  const list = Object.fromEntries(paths.map((path) => [path, digest]));
  files.set(`/data/.serf-files.${group}.json`, JSON.stringify(list));
}

/** What a release of `web` with these files removes. The group `worker` mounts the volume too. */
async function removedBy(...paths: string[]): Promise<readonly string[]> {
  const engine = new FakeEngine();
  const worker = { ...labels, "serf.group": "worker" };
  engine.addContainer("worker", { labels: worker, volumes: { "/mnt": "shared" } });
  const { obsolete } = await planFileChanges(engine, {
    container: "web",
    volumes: { "/data": "shared", "/data/inner": "own" },
    group: "web",
    declared: paths.map((path) => ({ volume: "shared", path, digest })),
    containers: await listContainers(engine, labels),
  });
  return obsolete;
}

test("a file goes with its setting, unless the app has written it or another group has it too", async () => {
  install("web", "kept", "dropped", "edited", "common");
  install("worker", "common");
  files.set("/data/edited", "app").set("/data/upload", "declared");
  expect(await removedBy("kept")).toEqual(["/data/dropped"]);
});

test("a list that the app has edited leads to no file outside its volume", async () => {
  install("web", "../outside", "inner/rows");
  files.set("/outside", "declared");
  expect(await removedBy("new")).toEqual([]);
});

test("a file replaces a folder of earlier files, but not one with the app's data", async () => {
  install("web", "conf/old");
  expect(await removedBy("conf")).toEqual(["/data/conf/old"]);
  files.set("/data/conf/upload", "app");
  await expect(removedBy("conf")).rejects.toThrow(
    "has the file /data/conf, but the volume has a folder there, with /data/conf/upload",
  );
});
