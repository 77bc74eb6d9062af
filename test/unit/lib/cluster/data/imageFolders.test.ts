import { describe, expect, test } from "vitest";
import {
  dataFolders,
  type InstanceFolders,
  serviceDataLosses,
} from "../../../../../lib/cluster/data/imageFolders.ts";
import type { Program } from "../../../../../lib/settings/program/program.ts";
import { scratchFolders } from "../../../../../lib/settings/program/volumes.ts";

type Folders = Readonly<Record<string, string>>;

const data = "/var/lib/postgresql/data";
const anonymous = "4269972659c3bcdb1c8771e995d32375e807fbafac3eec54911eb567fca133da";
const prefix = "serf-dev-db-1";
const ofImage = `${prefix}-var-lib-postgresql-data`;

interface Situation extends Partial<InstanceFolders> {
  readonly volumes?: Folders;
  /** The volumes of the last container by path. Default: there is none. */
  readonly before?: Folders;
}

function folders(image: string[] | undefined, { volumes = {}, before, ...more }: Situation = {}) {
  const mounts = Object.entries(before ?? {}).map(([path, name]) => ({ path, name }));
  const { detached = {} } = more;
  const instance: InstanceFolders = {
    kind: "app",
    group: "db",
    stackPrefix: prefix.replace(/db-1$/, ""),
    prefix,
    detached,
    scratch: scratchFolders({ volumes, detachedVolumes: detached }),
    declared: Object.entries(volumes).map(([key, path]) => ({ path, name: `${prefix}-${key}` })),
    previous: before && mounts.map((mount) => ({ ...mount, isDeclared: false })),
    carried: mounts,
    stored: [],
    groupKeys: mounts.map(({ name }) => name.slice(prefix.length + 1)),
    ...more,
  };
  return dataFolders(instance, image);
}

test("a folder with data has a volume that outlives its containers; temporary ones have none", () => {
  expect(folders([data, "/tmp", "/var/cache/apt"])).toEqual({
    mounts: [{ path: data, name: ofImage }],
    losses: [],
  });
  expect(folders([`${data}/`], { volumes: { data } }).mounts).toEqual([]);
});

test("data in an app's anonymous volume is carried over, also to an image without that folder", () => {
  const situation = { volumes: { files: "/var/lib/postgresql" }, before: { [data]: anonymous } };
  for (const image of [[data], []]) {
    expect(folders(image, situation)).toEqual({
      mounts: [{ path: data, name: anonymous }],
      losses: [],
    });
  }
});

test("a new volume must not hide it, since the engine would delete the old one", () => {
  expect(
    folders([data], { volumes: { data }, before: { [data]: anonymous } }).losses.join(),
  ).toContain(
    `groups.db.app would start without its data in ${data}, which is in the unnamed volume 4269972659c3`,
  );
});

test("an image that keeps its data elsewhere also gets the previous image's data folder", () => {
  const before = { [data]: ofImage, "/set": `${prefix}-files` };
  expect(folders(["/var/lib/postgresql"], { before }).mounts).toEqual([
    { path: "/var/lib/postgresql", name: `${prefix}-var-lib-postgresql` },
    { path: data, name: ofImage },
  ]);
  // Nor may a configured volume replace it.
  expect(folders(["/var/lib/postgresql"], { volumes: { data }, before }).losses.join()).toContain(
    `in the volume ${ofImage}. To keep the data, set \`volumes: { var-lib-postgresql-data: ${data} }\``,
  );
  const stored = [{ name: ofImage, path: undefined, imageFolder: data }];
  for (const situation of [{ copied: [data] }, { stored }])
    expect(folders([], situation).mounts).toEqual([{ path: data, name: ofImage }]);
});

test("a volume with the name of its folder leaves that folder when it moves or is detached", () => {
  const before = { "/x": `${prefix}-x` };
  expect(folders([], { volumes: { x: "/y" }, before }).mounts).toEqual([]);
  expect(folders([], { before, detached: { x: "/x" } }).mounts).toEqual([]);
});

test.each<Folders>([{ x: "/earlier" }, { earlier: "/x" }])(
  "a volume stays in its folder despite the entry %j, which is about other data",
  (detached) => {
    const name = `${prefix}-x`;
    for (const image of [[], ["/x"]]) {
      const { mounts } = folders(image, { before: { "/x": name }, detached });
      expect(mounts).toEqual([{ path: "/x", name }]);
    }
  },
);

test("a volume that an earlier version has let the user remove from the settings stays in use", () => {
  const own = `${prefix}-data`;
  for (const image of [[data], undefined]) {
    expect(folders(image, { before: { [data]: own } })).toMatchObject({
      mounts: [{ path: data, name: own }],
      losses: [],
    });
  }
});

test("no two folders get the same volume", () => {
  const { mounts } = folders(["/data", "/a/b", "/a-b"], { volumes: { data: "/other" } });
  expect(mounts.map(({ name }) => name.slice(prefix.length))).toEqual([
    "-a-b",
    "-a-b-image",
    "-data-image",
  ]);
});

test("another stack's volume is not taken for a folder of the image", () => {
  expect(folders([data], { foreign: [ofImage] }).losses.join()).toContain("data of another stack");
});

test("a slash at the end of a folder counts only for a volume that exists", () => {
  expect(folders(["/data/"]).mounts).toEqual([{ path: "/data", name: `${prefix}-data` }]);
  const stored = [{ name: `${prefix}-data-`, path: undefined }];
  expect(folders(["/data/"], { stored }).mounts).toEqual([
    { path: "/data/", name: `${prefix}-data-` },
  ]);
});

describe("a folder in detachedVolumes", () => {
  const own = `${prefix}-data`;
  const detached = { data: "/data" };

  test("gets no volume, or loses the one that the entry names", () => {
    const none = { mounts: [], losses: [] };
    expect(folders(["/data"], { detached: { data: "/data/" } })).toMatchObject(none);
    expect(folders([data], { detached: { data } })).toMatchObject(none);
    expect(folders(["/data"], { detached, before: { "/data": own } })).toMatchObject(none);
  });

  test("gets a volume if the entry gives up another one", () => {
    const lasting = [{ path: "/data", name: own }];
    const before = { "/data": `${prefix}-rows` };
    expect(folders(["/data"], { detached: { rows: "/data" }, before }).mounts).toEqual(lasting);
    for (const key of ["rows", "old/data", "data@b", "/srv/data"])
      expect(folders(["/data"], { detached: { [key]: "/data" } }).mounts).toEqual(lasting);
  });

  test("is refused if an earlier version has kept data there despite the entry", () => {
    const stored = [{ name: own, path: undefined }];
    expect(folders(["/data"], { detached, before: { "/data": own }, stored }).losses).toEqual([
      expect.stringContaining("groups.db.app.detachedVolumes has data, but the app keeps its data"),
    ]);
  });
});

test("a workload's volume may not hide the stack's own files", () => {
  const lossesAt = (folder: string, detached = {}) =>
    folders([folder], { kind: "workload", detached }).losses;
  expect(lossesAt("/usr/local").join()).toContain("`detachedVolumes: { usr-local: /usr/local }`");
  expect(lossesAt("/usr/local", { "usr-local": "/usr/local" })).toEqual([]);
  expect(lossesAt("/var/lib")).toEqual([]);
});

test("a Swarm service is refused until its image's folders need not last", () => {
  const losses = (detachedVolumes: Folders) =>
    serviceDataLosses("db", { volumes: {}, detachedVolumes } as Program, ["/data/"]);
  expect(losses({}).join()).toContain("`detachedVolumes: { data: /data/ }`");
  expect(losses({ data: "/data/" })).toEqual([]);
});
