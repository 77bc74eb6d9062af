// The whole program also guards the data that is not in its own volumes: host folders, and volumes that the user has created.
import { afterEach, describe, expect, test, vi } from "vitest";
import { recordLastUse } from "../../lib/cluster/data/lastUse.ts";
import { labels } from "./support/cluster.ts";
import {
  accepted,
  type Apps,
  keepingEngine,
  modes,
  refusal,
  running,
  stopped,
} from "./support/dataSite.ts";
import { FakeEngine, startable } from "./support/fakeEngine.ts";

afterEach(() => vi.restoreAllMocks());

const kinds = ["app", "workload"];

describe.each(Object.entries(modes))("%s", (_, mode) => {
  test("refuses to take a writable host folder from an app without confirmation", async () => {
    const hostFolders = { "/files": "/srv/db-1-a.b", "/media": "/mnt:ro" };
    const site = mode(await running({ db: { hostFolders } }));
    const swapped = { volumes: { files: "/files" } };
    for (const app of [
      {},
      { hostFolders: { "/files": "/other" } },
      swapped,
      { kind: "workload" },
    ]) {
      const message = await refusal(site, { db: app });
      expect(message).toMatch(
        /in \/files, .*host folder .*`detachedVolumes: \{ \/srv\/db-1-a\.b: \/files \}`/,
      );
      expect(message).not.toContain("/media");
    }
    await accepted(site, { db: { hostFolders: { "/files": "/srv/db-1-a.b/" } } });
    await accepted(site, { db: { ...swapped, detachedVolumes: { "/srv/db-1-a.b": "/files" } } });
  });

  test("knows a host folder that Docker Desktop reports below /host_mnt", async () => {
    const reported = { hostFolders: { "/files": "/host_mnt/srv/db" }, user: "1" };
    const site = mode(await running({ db: reported }));
    await accepted(site, { db: { hostFolders: { "/files": "/srv/db" } } });
    await accepted(site, { db: { ...reported, user: "2" } });
    await accepted(site, {
      db: {
        kind: "workload",
        detachedVolumes: { "/srv/db": "/files" },
      },
    });
    expect(await refusal(site, { db: { hostFolders: { "/files": "/db" } } })).toContain(
      "`detachedVolumes: { /srv/db: /files }`",
    );
  });
});

test("a host folder in place of a copied volume is refused without the claim that it lacks the data", async () => {
  const site = { engines: [keepingEngine()] as const };
  site.engines[0].addVolume("serf-test-db-1-data");
  const hostFolders = { "/data": "/srv/db" };
  expect(await refusal(site, { db: { hostFolders } })).toMatch(
    /has the host folder \/srv\/db at \/data.*add `detachedVolumes: \{ data: \/data \}`/,
  );
  await accepted(site, { db: { hostFolders, detachedVolumes: { data: "/data" } } });
});

describe("a preview of a stopped stack, whose volume the user has created", () => {
  const preview = (engine: FakeEngine, app: Apps[string]) => {
    engine.addVolume("serf-test-db-1-rows");
    return accepted({ engines: [engine], preview: true }, { db: app });
  };

  test.each(kinds)("refuses a renamed entry of %s", async (kind) => {
    const renamed = { kind, volumes: { store: "/store" } };
    await expect(preview(new FakeEngine(), renamed)).rejects.toThrow(
      `groups.db.${kind} would start without its data in /store, which is in the volume serf-test-db-1-rows`,
    );
    await preview(new FakeEngine(), { ...renamed, detachedVolumes: { rows: "/store" } });
  });

  test("passes if the app's image has the folder that the volume is named after", async () => {
    const engine = new FakeEngine();
    const config = { ...startable.config, Volumes: { "/rows": {} } };
    engine.addImage("sha256:db", { ...startable, names: ["db:1"], config });
    await preview(engine, { volumes: { store: "/store" } });
  });
});

describe("a preview of a stopped stack, which has used a volume of the user", () => {
  async function preview(path: string, app: Apps[string]) {
    const engine = new FakeEngine();
    const ofApp = { ...labels, "serf.role": "app", "serf.group": "db" };
    engine.addContainer("db", { labels: ofApp, volumes: { [path]: "serf-test-db-1-rows" } });
    await recordLastUse(engine, labels);
    return await accepted({ ...stopped({ engines: [engine] }), preview: true }, { db: app });
  }

  test.each(kinds)("refuses a renamed entry of %s", async (kind) => {
    const renamed = { kind, volumes: { store: "/store" } };
    await expect(preview("/store", renamed)).rejects.toThrow(
      `groups.db.${kind} would start without its data in /store, which is in the volume serf-test-db-1-rows`,
    );
    await preview("/store", { ...renamed, detachedVolumes: { rows: "/store" } });
  });

  test("passes if the volume was for a folder of the image", async () => {
    await preview("/rows", { volumes: { store: "/store" } });
  });
});

test("a group that was renamed while the stack was stopped is refused if the user has created its volume", async () => {
  const site = { engines: [new FakeEngine()] as const, preview: true };
  const renamed = { volumes: { rows: "/rows" } };
  expect((await accepted(site, { renamed })).warnings).toBe("");
  site.engines[0].addVolume("serf-test-own-1-rows");
  expect(await refusal(site, { renamed })).toContain("`detachedVolumes: { own/rows: /rows }`");
  await accepted(site, { renamed: { ...renamed, detachedVolumes: { "own/rows": "/rows" } } });
});
