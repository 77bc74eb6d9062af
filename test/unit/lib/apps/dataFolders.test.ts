import { beforeEach, expect, test } from "vitest";
import { dataFolders, migrateAnonymousVolumes } from "../../../../lib/apps/dataFolders.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { recordedInstance } from "../../../../lib/apps/recorded.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";

let engine: FakeEngine;

const data = "/var/lib/postgresql/data";
const anonymous = "4269972659c3bcdb1c8771e995d32375e807fbafac3eec54911eb567fca133da";
/** Makes these the folders in which the image `new` keeps data. */
function setImage(...folders: string[]): void {
  const Volumes = Object.fromEntries(folders.map((folder) => [folder, {}]));
  engine.images = [{ id: "new", names: [], config: { Volumes } }];
}
const prefix = "serf-dev-db-1";
const ofImage = `${prefix}-var-lib-postgresql-data`;

/** @param before the volumes of the last container by path; undefined if there is none. */
function folders(
  id: string,
  volumes: Readonly<Record<string, string>> = {},
  before?: Readonly<Record<string, string>>,
  detached = {},
) {
  const mounts = Object.entries(before ?? {});
  const recorded = mounts.map(([containerPath, volumeName]) => ({ containerPath, volumeName }));
  const instance = {
    kind: "app" as const,
    group: "db",
    detached,
    declared: Object.entries(volumes).map(([key, path]) => ({ path, name: `${prefix}-${key}` })),
    previous: before && mounts.map(([path, name]) => ({ path, name, isDeclared: false })),
    stored: [],
  };
  return dataFolders(
    engine,
    id,
    instance,
    prefix,
    before && recordedInstance({ id: "old", volumes: recorded }),
  );
}

beforeEach(() => {
  engine = new FakeEngine();
  setImage(data, "/tmp", "/var/cache/apt");
});

test("a folder with data has a volume that outlives its containers; temporary ones have none", async () => {
  expect(await folders("new")).toEqual({
    mounts: [{ path: data, name: ofImage }],
    losses: [],
    warnings: [],
  });
  expect((await folders("new", { data })).mounts).toEqual([]);
});

test("data in a container's anonymous volume is carried over", async () => {
  engine.addContainer("old", { volumes: { [data]: anonymous } });
  expect(await folders("new", { files: "/var/lib/postgresql" }, {})).toEqual({
    mounts: [{ path: data, name: anonymous }],
    losses: [],
    warnings: [],
  });
});

test("a new volume must not hide it, since the engine would delete the old one", async () => {
  engine.addContainer("old", { volumes: { [data]: anonymous } });
  expect((await folders("new", { data }, {})).losses.join()).toContain(
    `groups.db.app would start without its data in ${data}, which is in the unnamed volume 4269972659c3`,
  );
});

test("an image that keeps its data elsewhere also gets the previous image's data folder", async () => {
  setImage("/var/lib/postgresql");
  const before = { [data]: ofImage, "/set": `${prefix}-files` };
  expect((await folders("new", {}, before)).mounts).toEqual([
    { path: "/var/lib/postgresql", name: `${prefix}-var-lib-postgresql` },
    { path: data, name: ofImage },
  ]);
  // Nor may a configured volume replace it.
  expect((await folders("new", { data }, before)).losses.join()).toContain(
    `in the volume ${ofImage}. To keep the data, set \`volumes: { var-lib-postgresql-data: ${data} }\``,
  );
});

test("a volume with the name of its folder leaves that folder when it moves or is detached", async () => {
  setImage();
  const before = { "/x": `${prefix}-x` };
  expect((await folders("new", { x: "/y" }, before)).mounts).toEqual([]);
  expect((await folders("new", {}, before, { x: "/x" })).mounts).toEqual([]);
});

test.each([{ x: "/earlier" }, { earlier: "/x" }])(
  "a volume stays in its folder despite the entry %j, which is about other data",
  async (detached) => {
    setImage();
    const name = `${prefix}-x`;
    const { mounts } = await folders("new", {}, { "/x": name }, detached);
    expect(mounts).toEqual([{ path: "/x", name }]);
  },
);

test("a volume that was removed from the settings stays in use, but a later state would not find it", async () => {
  const own = `${prefix}-data`;
  expect(await folders("new", {}, { [data]: own })).toEqual({
    mounts: [{ path: data, name: own }],
    losses: [],
    warnings: [
      `groups.db.app.volumes does not have ${data} any more, where the image keeps its data. The app still uses the volume ${own}, ` +
        "but could not find it after `npm stop`; set it again, under the name data.",
    ],
  });
  expect((await folders("new", {}, { [data]: "serf-dev-db-0-data" })).warnings[0]).toMatch(
    /^groups\.db\.app\.sharedVolumes does not .* under the name data\.$/,
  );
  // Without an engine the state says which volumes there are, but not whether the image keeps data there.
  expect(await folders("gone", {}, { [data]: own })).toEqual({
    mounts: [{ path: data, name: own }],
    losses: [],
    warnings: [],
  });
});

test("data that can no longer be copied is not removed, and the message says how to save it", async () => {
  const own = labelsOf("serf", "dev", "abc");
  const labels = { ...own, "serf.role": "app", "serf.member": "serf-dev-db-1" };
  engine.addContainer("serf-dev-db-1-app", { labels, volumes: { [data]: anonymous } });
  await expect(migrateAnonymousVolumes(engine, own)).rejects.toThrow(
    `docker cp serf-dev-db-1-app:${data} FOLDER`,
  );
});
