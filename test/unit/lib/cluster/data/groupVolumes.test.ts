import { expect, test } from "vitest";
import type { Manifest } from "../../../../../lib/cluster/data/backup/archive.ts";
import {
  volumesToBackUp,
  volumesToRestore,
} from "../../../../../lib/cluster/data/backup/selection.ts";
import {
  groupVolumes,
  type MountingContainer,
  type StackGroups,
} from "../../../../../lib/cluster/data/groupVolumes.ts";
import { isDataVolume } from "../../../../../lib/cluster/observe/leftovers.ts";
import type { FoundVolume } from "../../../../../lib/docker/found.ts";
import { listedEngine } from "../../../../../lib/docker/storedEngines.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { configFolder } from "../../../../../lib/serf/config.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { onlyEngine } from "../../../support/engines.ts";
import { imageVolumeName } from "../../../../../lib/naming/volumes.ts";

const labels = labelsOf("serf", "dev");
const anonymous = "a".repeat(64);

const container = (
  group: string,
  volumes: Record<string, string>,
  role = "app",
): MountingContainer => ({
  labels: { ...labels, "serf.role": role, "serf.group": group },
  volumes,
});
const configured = (name: string, volumes = {}, sharedVolumes = {}) => ({
  name,
  app: { volumes, sharedVolumes },
});
const owners = (...input: Parameters<typeof groupVolumes>) =>
  groupVolumes(...input)
    .map(({ name, group }) => `${group}: ${name}`)
    .sort();

/** A random stack as it is deployed, with the group for which each volume was created. */
function randomStack(random: () => number) {
  const some = <T>(items: readonly T[], share = 0.5) => items.filter(() => random() < share);
  const entries = (keys: readonly string[]) =>
    Object.fromEntries(some(keys).map((key) => [key, `/${key}`]));
  const groups = some(
    ["db", "db-1", "db-2", "db-2-1", "db-1-a", "postgres", "postgres-16"],
    0.7,
  ).map((name) =>
    configured(name, entries(["data", "pg-18-wal"]), entries(["uploads", "v-2-files"])),
  );
  const volumes: (FoundVolume & { readonly group: string })[] = [];
  const containers: MountingContainer[] = [];
  const create = (group: string, name: string, own: Record<string, string>) => {
    // The user has filled it before the first start, an earlier version has created it, or this one.
    const variants = [{}, labels, { ...labels, "serf.state": "earlier", ...own }];
    volumes.push({ name, group, labels: variants[Math.floor(random() * 3)]!, engine: onlyEngine });
    return name;
  };
  const shared = groups.flatMap(({ name: group, app }) =>
    Object.keys(app.sharedVolumes).map((key) => {
      // A volume that has become shared keeps the first instance's name.
      const name = create(group, `serf-dev-${group}-${random() < 0.3 ? 1 : 0}-${key}`, {
        "serf.path": `/${key}`,
      });
      return { group, key, name };
    }),
  );
  for (const { name: group, app } of groups) {
    const borrowed = some(
      shared.filter((volume) => volume.group !== group),
      0.2,
    );
    for (const { group: owner, key } of borrowed)
      Object.assign(app.sharedVolumes, { [`${owner}/${key}`]: `/${owner}/${key}` });
    const folders = some(["/var/lib/db", "/srv/18/main"]);
    const count = 1 + Math.floor(random() * 3);
    for (let index = 1; index <= count; index++) {
      const instance = `serf-dev-${group}-${index}`;
      const mounts = [
        ...Object.keys(app.volumes).map((key) => [
          `/${key}`,
          create(group, `${instance}-${key}`, { "serf.path": `/${key}` }),
        ]),
        ...folders.map((path) => [
          path,
          create(group, imageVolumeName(instance, path), { "serf.group": group }),
        ]),
        ...shared
          .filter((volume) => volume.group === group)
          .map(({ key, name }) => [`/${key}`, name]),
        ...borrowed.map(({ group: owner, key, name }) => [`/${owner}/${key}`, name]),
      ];
      containers.push(
        container(
          group,
          Object.fromEntries(mounts) as Record<string, string>,
          random() < 0.2 ? "job" : "app",
        ),
      );
    }
  }
  const workloads = some(["kv", "kv-2", "db-3"]).map((name) => ({
    name,
    workload: { volumes: entries(["data", "pg-18-wal"]) },
  }));
  for (const { name: group, workload } of workloads) {
    for (const index of [1, 2]) {
      const own = Object.entries(workload.volumes).map(([key, path]) => [
        path,
        create(group, `serf-dev-${group}-${index}-${key}`, { "serf.path": path }),
      ]);
      const mounts = [...own, [configFolder, "serf-dev-config"], ["/scratch", anonymous]];
      const member = container(
        group,
        Object.fromEntries(mounts) as Record<string, string>,
        "joiner",
      );
      containers.push({ ...member, labels: { ...member.labels, "serf.workload": "kv:1" } });
    }
  }
  const others: FoundVolume[] = [
    { name: anonymous, labels: {}, engine: onlyEngine },
    { name: "serf-dev-config", labels, engine: onlyEngine },
    { name: "serf-dev-db-9-x-1-data", labels: labelsOf("serf", "dev-db-9"), engine: onlyEngine },
    { name: "shop_data", labels: {}, engine: onlyEngine },
  ];
  return {
    stack: { labels, groups: [...groups, ...workloads] },
    containers,
    volumes,
    all: [...volumes, ...others],
  };
}

const seeds = [1, 2, 3];

test.each(seeds)(
  "each volume belongs to the group that it was created for, up or stopped (seed %i)",
  (seed) => {
    const random = randomNumbers(seed);
    for (let round = 0; round < 60; round++) {
      const { stack, containers, volumes, all } = randomStack(random);
      const expected = volumes.map(({ name, group }) => `${group}: ${name}`).sort();
      expect(owners(stack, containers, all)).toEqual(expected);
      expect(owners(stack, [], all)).toEqual(expected);
      // The cluster, which does not know groups, keeps volumes by their names.
      expect(volumes.filter(({ name }) => !isDataVolume(labels, name))).toEqual([]);
    }
  },
);

test.each(seeds)(
  "a backup and a restore take all volumes of a group, and no other (seed %i)",
  (seed) => {
    const random = randomNumbers(seed);
    const short = (name: string) => name.slice("serf-dev-".length);
    let mixed = 0;
    for (let round = 0; round < 40; round++) {
      const { stack, containers, volumes, all } = randomStack(random);
      const present = random() < 0.5 ? containers : [];
      for (const group of new Set(volumes.map((volume) => volume.group))) {
        const own = volumes
          .filter((volume) => volume.group === group)
          .map(({ name }) => short(name));
        const { taken } = volumesToBackUp("dev", group, groupVolumes(stack, present, all));
        expect(taken.map(({ name }) => short(name))).toEqual(own);
        const restored = (target: StackGroups, archived: Manifest["volumes"]) =>
          volumesToRestore(
            target,
            present,
            { format: 1, group, volumes: archived },
            group,
          ).part.volumes.map(({ name }) => name);
        expect(
          restored(
            stack,
            own.map((name) => ({ name, group })),
          ),
        ).toEqual(own);
        // As earlier versions chose them.
        const byName = volumes
          .filter(({ name }) => new RegExp(`^serf-dev-${group}-\\d+-`).test(name))
          .map((volume) => ({ name: short(volume.name), path: volume.labels["serf.path"] }));
        expect(restored(stack, byName)).toEqual(own);
        if (byName.length > own.length) mixed++;
      }
    }
    expect(mixed).toBeGreaterThan(20);
  },
);

test("the volumes of a removed group stay that group's", () => {
  const stack = { labels, groups: [configured("db", { data: "/data" })] };
  const volumes = ["db-2-data", "db-2-old", "db-2-1-data", "cache-1-pg-18-wal"].map((name) => ({
    name: `serf-dev-${name}`,
    labels,
  }));
  expect(owners(stack, [], volumes)).toEqual([
    "cache: serf-dev-cache-1-pg-18-wal",
    "db-2: serf-dev-db-2-1-data",
    "db: serf-dev-db-2-data",
    "db: serf-dev-db-2-old",
  ]);
});

test("a folder that begins with a number is told from another group by the mount, or by the label", () => {
  const stack = { labels, groups: [configured("db"), configured("db-1")] };
  const name = imageVolumeName("serf-dev-db-1", "/1/data");
  expect(owners(stack, [container("db", { "/1/data": name })], [{ name, labels }])).toEqual([
    `db: ${name}`,
  ]);
  expect(owners(stack, [], [{ name, labels: { ...labels, "serf.group": "db" } }])).toEqual([
    `db: ${name}`,
  ]);
});

test("a user's copy that the running app does not mount is not its data", () => {
  const stack = { labels, groups: [configured("db")] };
  expect(
    owners(stack, [container("db", {})], [{ name: "serf-dev-db-1-copy", labels: {} }]),
  ).toEqual([]);
});

test("a volume without labels counts for a group of which only the name is known", () => {
  const volumes = [{ name: "serf-dev-db-1-data", labels: {} }];
  expect(owners({ labels, groups: [{ name: "db" }] }, [], volumes)).toEqual([
    "db: serf-dev-db-1-data",
  ]);
  expect(owners({ labels, groups: [] }, [], volumes)).toEqual([]);
});

test("an unnamed volume counts only where an app keeps data in it", () => {
  const found = (path: string, role?: string) =>
    groupVolumes(
      { labels, groups: [] },
      [container("db", { [path]: anonymous }, role)],
      [{ name: anonymous, labels: {}, engine: onlyEngine }],
    );
  expect([found("/tmp"), found("/data", "release"), found("/data", "job")].flat()).toEqual([]);
  expect(() => volumesToBackUp("dev", "db", found("/data"))).toThrow("unnamed volume");
});

test("in another program the volumes of instances have the cluster's name", () => {
  const stack = { labels, groups: [configured("db", { data: "/data" })], resourcePrefix: "site-" };
  expect(groupVolumes(stack, [], [{ name: "serf-dev-site-db-2-data", labels }])).toMatchObject([
    { group: "db", index: 2, path: "/data" },
  ]);
});

test("a backup of a group that has moved takes the engine on which it runs", () => {
  const named = (name: string) => listedEngine({ name, host: `ssh://${name}` });
  const [a, b] = [named("a"), named("b")];
  const name = "serf-dev-db-1-data";
  const volumes = [a, b].map((engine) => ({ name, labels, engine }));
  const select = (containers: MountingContainer[]) =>
    volumesToBackUp("dev", "db", groupVolumes({ labels, groups: [] }, containers, volumes));
  expect(select([{ ...container("db", { "/data": name }), engine: b }])).toMatchObject({
    taken: [{ engine: b }],
    leftOut: [{ engine: a }],
  });
  expect(() => select([])).toThrow("the engines a, b");
});

test("a restore refuses a volume whose name another group uses in the target stack", () => {
  const manifest: Manifest = {
    format: 1,
    group: "db",
    volumes: [{ name: "db-2-1-data", group: "db" }],
  };
  const stack = { labels, groups: [configured("db"), configured("db-2", { data: "/data" })] };
  expect(() => volumesToRestore(stack, [], manifest, "db")).toThrow(/db-2-1-data .* group db-2/);
  expect(volumesToRestore(stack, [], manifest, "db-2").part.volumes).toEqual([]);
});
