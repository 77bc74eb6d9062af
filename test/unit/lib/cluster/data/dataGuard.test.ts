import { expect, test } from "vitest";
import { dataLosses, type InstanceData } from "../../../../../lib/cluster/data/dataGuard.ts";
import { entryOf } from "../../../../../lib/cluster/data/detachedVolumes.ts";
import type { Mount } from "../../../../../lib/docker/mounts.ts";
import { randomNumbers } from "../../../../support/random.ts";

const nameOf = (key: string) => `serf-dev-db-1-${key}`;
const mountsOf = (volumes: Readonly<Record<string, string>>): Mount[] =>
  Object.entries(volumes).map(([key, path]) => ({ path, name: nameOf(key) }));
const instance: InstanceData = {
  kind: "app",
  group: "db",
  stackPrefix: "serf-dev-",
  detached: {},
  declared: [],
  previous: undefined,
  stored: [],
};

test("a refusal names the data and both remedies", () => {
  const previous = [{ path: "/var/lib/mysql", name: nameOf("db"), isDeclared: true }];
  const declared = mountsOf({ data: "/var/lib/mysql" });
  expect(dataLosses({ ...instance, previous, declared })).toEqual([
    "groups.db.app would start without its data in /var/lib/mysql, which is in the volume serf-dev-db-1-db. To keep the data, set " +
      "`volumes: { db: /var/lib/mysql }`, or copy it as docs/containers/data.md shows. To start without it, add " +
      "`detachedVolumes: { db: /var/lib/mysql }`; the volume stays on the engine.",
  ]);
});

test("an instance cannot leave the engine with its data", () => {
  const declared = mountsOf({ db: "/data" });
  const moving = {
    ...instance,
    declared,
    previous: [{ ...declared[0]!, isDeclared: true }],
    leftEngine: "b",
  };
  expect(dataLosses(moving).join()).toContain("on the engine b");
  const moved = { ...moving, engine: "a", detached: { "db@b": "/data" } };
  expect(dataLosses(moved)).toEqual([]);
  expect(dataLosses({ ...moved, leftEngine: "a", engine: "c" }).join()).toContain(
    "{ db@a: /data }",
  );
  expect(dataLosses({ ...moved, leftEngine: undefined, engine: "b" }).join()).toContain(
    "remove the entry",
  );
});

test("after a stop, an older version's volume must not be skipped in favour of an empty one", () => {
  const stopped = { ...instance, stored: [{ name: nameOf("db"), path: undefined }] };
  const image = { folders: ["/data"], mounts: mountsOf({ data: "/data" }) };
  expect(dataLosses(stopped, image).join()).toContain("`volumes: { db: /data }`");
  expect(dataLosses({ ...stopped, detached: { db: "/data" } }, image)).toEqual([]);
  expect(dataLosses({ ...stopped, detached: { earlier: "/data" } }, image)).toHaveLength(1);
  const named = { ...stopped, declared: mountsOf({ db: "/data", more: "/more" }) };
  expect(dataLosses(named, { ...image, mounts: [] })).toEqual([]);
});

const orphan = {
  name: "serf-dev-db-2-1-data",
  group: "db-2",
  path: "/data",
  isMounted: true,
  isReplaced: false,
};
const keeping = { folders: ["/data"], mounts: mountsOf({ data: "/data" }) };

test("a renamed group must not get an empty volume for a folder of its image", () => {
  const renamed = { ...instance, orphaned: [orphan] };
  expect(dataLosses(renamed, keeping).join()).toContain("`detachedVolumes: { db-2/data: /data }`");
  expect(dataLosses(renamed, { folders: [], mounts: [] })).toEqual([]);
  expect(
    dataLosses(renamed, { folders: ["/data/"], mounts: mountsOf({ data: "/data/" }) }),
  ).toHaveLength(1);
  expect(dataLosses({ ...renamed, detached: { "db-2/data": "/data" } }, keeping)).toEqual([]);
  const copied = { ...renamed, stored: [{ name: nameOf("data"), path: undefined }] };
  expect(dataLosses(copied, keeping)).toEqual([]);
});

test("a renamed group is told to take its name back, and not to set what it has", () => {
  const renamed = {
    ...instance,
    declared: keeping.mounts,
    orphaned: [{ ...orphan, isReplaced: true }],
  };
  expect(dataLosses(renamed)).toEqual([expect.stringContaining("the group db-2")]);
  expect(dataLosses(renamed).join()).not.toContain("`volumes:");
});

const rows = { path: "/data", name: nameOf("data") };

test.each<[string, string, Partial<InstanceData>]>([
  ["of its last container", "data", { previous: [{ ...rows, isDeclared: true }] }],
  ["of a stopped instance", "data", { stored: [rows] }],
  ["on another engine", "data@b", { declared: [rows], stored: [{ ...rows, otherEngines: ["b"] }] }],
  ["of a renamed group", "db-2/data", { orphaned: [{ ...orphan, isReplaced: true }] }],
])("only an entry with its key and its folder gives up the data %s", (_, key, facts) => {
  const losses = (detached: InstanceData["detached"]) =>
    dataLosses({ ...instance, ...facts, detached });
  expect(losses({ [key]: "/data" })).toEqual([]);
  expect(losses({ [key]: "/earlier" })).toHaveLength(1);
  expect(losses({ earlier: "/data" })).toHaveLength(1);
});

test("no entry gives up an unnamed volume, which Docker would delete", () => {
  const name = "f".repeat(64);
  const previous = [{ path: "/data", name, isDeclared: true }];
  expect(dataLosses({ ...instance, previous, detached: { [name]: "/data" } })).toHaveLength(1);
});

test.each([
  ["/tmp", 0],
  ["/var/cache/apt", 0],
  ["/runner", 1],
  ["/srv/tmp", 1],
])("only temporary folders may be lost without an entry: %s", (path, losses) => {
  const previous = [{ ...rows, path, isDeclared: true }];
  expect(dataLosses({ ...instance, previous })).toHaveLength(losses);
});

test("the data of a group that was removed earlier holds back a new group, but not one that grows", () => {
  const later = { ...instance, orphaned: [{ ...orphan, path: undefined, isMounted: false }] };
  expect(dataLosses(later, keeping)).toEqual([expect.stringContaining(orphan.name)]);
  const other = { folders: ["/other"], mounts: mountsOf({ other: "/other" }) };
  expect(dataLosses(later, other)).toEqual([]);
  expect(dataLosses({ ...later, previous: [] }, keeping)).toEqual([]);
  expect(dataLosses({ ...later, groupKeys: ["data"] }, keeping)).toEqual([]);
});

test.each([
  ["serf-pr-12-db-1-data", "data", false],
  ["serf-dev-web-0-user-uploads", "user-uploads", true],
  ["serf-dev-db-1-var-lib-postgresql-18-docker", "var-lib-postgresql-18-docker", false],
])("the volume %s is the entry %s", (name, key, isShared) => {
  const group = name.includes("web") ? "web" : "db";
  const stackPrefix = name.slice(0, name.indexOf(group));
  expect(entryOf(name, { group, stackPrefix })).toEqual({ key, isShared });
});

test.each([1, 2, 3, 4, 5])(
  "every accepted change keeps or moves each folder's data (seed %i)",
  (seed) => {
    const random = randomNumbers(seed);
    const paths = ["/a", "/b", "/c"];
    /** The folder for which each volume was created. */
    const stored = new Map<string, string>();
    let served: Mount[] = [];
    const counts = { accepted: 0, refused: 0, confirmed: 0 };
    for (let step = 0; step < 300; step++) {
      const shuffled = paths.toSorted(() => random() - 0.5);
      const entries = ["x", "y", "z"].map((key, at) => [key, shuffled[at]!] as const);
      const declared =
        random() < 0.2
          ? served
          : mountsOf(Object.fromEntries(entries.filter(() => random() < 0.6)));
      const wanted: InstanceData = {
        ...instance,
        kind: random() < 0.5 ? "app" : "workload",
        declared,
        previous: served.map((mount) => ({ ...mount, isDeclared: true })),
        stored: [...stored].map(([name, path]) => ({ name, path })),
      };
      const isSafe = served.every(({ path, name }) => {
        const there = declared.find((mount) => mount.path === path);
        return there ? there.name === name : declared.some((mount) => mount.name === name);
      });
      const losses = dataLosses(wanted);
      expect(losses.length === 0, JSON.stringify(wanted)).toBe(isSafe);
      if (!isSafe && random() < 0.7) {
        counts.refused++;
        continue;
      }
      // Following the advice in the errors is enough.
      const advice = losses.map((loss) =>
        /detachedVolumes: \{ (\S+): (\S+) \}/.exec(loss)!.slice(1),
      );
      expect(
        dataLosses({ ...wanted, detached: Object.fromEntries(advice) as Record<string, string> }),
      ).toEqual([]);
      counts[isSafe ? "accepted" : "confirmed"]++;
      served = declared;
      for (const { name, path } of declared) stored.set(name, stored.get(name) ?? path);
    }
    expect(Math.min(...Object.values(counts))).toBeGreaterThan(10);
  },
);

test.each([1, 2, 3])(
  "no accepted change between app and workload, up or stopped, loses a folder's data (seed %i)",
  (seed) => {
    const random = randomNumbers(seed);
    const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)]!;
    const counts = { app: 0, workload: 0, refused: 0 };
    for (let round = 0; round < 150; round++) {
      const folders = ["/a", "/b"].filter(() => random() < 0.5);
      /** What a container mounts. The volume for a folder of its image is named after that. */
      const container = () => {
        const kind = pick(["app", "workload"] as const);
        const entries = ["a", "b", "c"].flatMap((key) =>
          random() < 0.6 ? [[pick([key, key, `new-${key}`]), `/${key}`] as const] : [],
        );
        const declared = mountsOf(Object.fromEntries(entries));
        const implied = folders
          .filter((folder) => !declared.some(({ path }) => path === folder))
          .map((path) => ({ path, name: nameOf(path.slice(1)) }));
        return { kind, declared, implied, all: [...declared, ...implied] };
      };
      const [before, { kind, declared, implied, all }] = [container(), container()];
      const isDeclared = (mount: Mount) => before.declared.includes(mount);
      const previous = before.all.map((mount) => ({
        ...mount,
        isDeclared: isDeclared(mount),
      }));
      const wanted: InstanceData = {
        ...instance,
        kind,
        declared,
        previous: random() < 0.5 ? previous : undefined,
        stored: before.all.map((mount) => ({
          name: mount.name,
          path: isDeclared(mount) ? mount.path : undefined,
        })),
      };
      const isRefused = dataLosses(wanted, { folders, mounts: implied }).length > 0;
      const isSafe = before.all.every(({ name }) => all.some((mount) => mount.name === name));
      expect(isRefused, JSON.stringify(wanted)).toBe(!isSafe);
      counts[isRefused ? "refused" : kind]++;
    }
    expect(Math.min(...Object.values(counts))).toBeGreaterThan(5);
  },
);
